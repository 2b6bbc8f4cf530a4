name: replica-left-on-a-drained-server
question: Does a replica leave a drained server, if the master died before it had told the server to drop it?
seed: 29
duration: 26s
sample_every: 26s
cluster:
  racks: 5
  machines_per_rack: 2
  machine: {cores: 2, memory: 32GiB, disks: 1, disk: ssd-1tb, nic: 10Gbit/s}
  network: {kind: tree, stall_timeout: 500ms}
  clients: {machines: 2}
kuafu: {keepalive: 500ms, retransmit: 20ms}
nuwa:
  servers: 3
  session: 1200ms
  request_deadline: 300ms
  retry: 30ms
  backoff_max: 200ms
  log: {heartbeat: 100ms, election_timeout: 250ms, election_spread: 120ms, lease: 250ms}
zhongkui: {session: 1200ms, lifetime: 24s, renew_before: 19s, overlap: 24s, skew: 1s}
pangu:
  log: {nvram: false}
  masters: 3
  replicas: 3
  chunk_size: 1MiB
  lease: 500ms
  report_every: 3s
  scrub: {every: 3s}
  election: {session: 1200ms, retry: 100ms}
  heartbeat: {every: 300ms, timeout: 900ms, scan: 100ms}
  repair: {delay: 0s, retry_after: 200ms, dispatch_cost: 1ms, rate: 20MB/s}
  drain: {retry_after: 500ms, linger: 500ms}
  client: {call_deadline: 300ms, data_deadline: 500ms, deadline: 5s, avoid: 400ms, backoff: 20ms, backoff_max: 200ms}
  dataset: {bytes: 16MiB, file_size: 2MiB}
fuxi:
  masters: 2
  session: 1200ms
  rebuild: 1s
  call: 500ms
  retry: 200ms
  drain: 500ms
  heartbeat: {every: 300ms, timeout: 900ms, scan: 150ms}
  application_master: {cores: 0.5, start: 100ms, attempts: 30}
  tubo: {process_start: 100ms, allocation_timeout: 3s}
  disable: {reenable_after: 1s}
  jobs: {attempts: 40, adopt_timeout: 600ms}
  services: {lease: 2s, renew_every: 500ms, session: 1200ms, startup_timeout: 1s, check_every: 1s, settle: 1s}
shennong:
  session: 1200ms
  inspect: 2s
  period: 2s
  rules:
  - name: machine-silent
    kind: absence
    metric: machine.cpu_busy_ratio
    above: 5s
    detects: [machine-crash]
dayu:
  log: {heartbeat: 100ms, election_timeout: 250ms, election_spread: 120ms, lease: 250ms}
  node_timeout: 1500ms
  retry: 200ms
operations:
- kind: machine-drain
  at: 1500ms
  target: {machine: r4/m1}
- kind: machine-decommission
  at: 3s
  target: {machine: r3/m1}
- kind: machine-drain
  at: 4s
  target: {machine: r2/m1}
- kind: machine-add
  at: 5s
  target: {machine: r4/m1}
load:
- kind: fuxi-service
  name: users
  arrival: {kind: poisson, rate: 3/s}
  warm: 2s
  stop: 21s
  writes: 0.3
  deadline: 5s
  processes: 1
  service:
    name: kv
    roles:
      server:
        instances: 5
        resources: {cpu: 1}
        service: 4ms
    partitions: {keys: 600, count: 5}
- kind: fuxi-jobs
  name: jobs
  arrival: {kind: constant, rate: 1/s}
  limit: 3
  jobs:
  - job:
      kind: dag
      name: long
      tasks:
        work:
          instances: 4
          time: 2s
          resources: {cpu: 0.5, memory: 1GB}
- {kind: key-rotation, name: keys, start: 2s, every: 2s, stop: 5s}
check:
  profile: none
  faults_until: 6s
  converge: 12s
  budget: {servers_down: 1}
  ties: true
  liveness:
    after: 6000000us
    core: [r0/m0, r1/m1, r2/m0, r2/m1, r3/m0, r3/m1, r4/m0, r4/m1, clients/m0, clients/m1]
    elide: true
faults:
- kind: process-kill
  at: 2162730us
  restart_after: 25234us
  target: {role: shennong.analysis, machine: r0/m1}
- kind: process-kill
  at: 2459153us
  restart_after: 125510us
  target: {role: shennong.monitor, machine: r2/m0}
- kind: process-kill
  at: 3361604us
  restart_after: 87874us
  target: {role: dayu.node, machine: r3/m0}
- kind: process-kill
  at: 4066256us
  restart_after: 61523us
  target: {role: zhongkui.authority, machine: r1/m0}
- kind: process-kill
  at: 3853848us
  restart_after: 714us
  target: {role: fuxi.worker, machine: r4/m1}
- kind: process-kill
  at: 586822us
  restart_after: 25234us
  target: {role: fuxi.jobmaster, machine: r3/m1}
- kind: process-kill
  at: 2355685us
  restart_after: 500us
  target: {role: fuxi.master, machine: r0/m1}
- kind: machine-crash
  at: 519437us
  duration: 36042us
  target: {machine: r4/m0}
- kind: machine-crash
  at: 4747047us
  duration: 5073us
  target: {machine: r0/m0}
- kind: machine-crash
  at: 2546064us
  duration: 1741us
  target: {machine: r2/m1}
- kind: process-pause
  at: 752512us
  duration: 3261us
  target: {role: dayu.node, machine: r2/m0}
- kind: process-pause
  at: 5122660us
  duration: 6009us
  target: {role: pangu.master, machine: r0/m0}
- kind: process-pause
  at: 3140552us
  duration: 18059us
  target: {role: dayu.node, machine: r3/m0}
- kind: process-pause
  at: 962982us
  duration: 26060us
  target: {role: nuwa.server, machine: r2/m1}
- kind: process-crash-at
  at: 3023298us
  duration: 2976582us
  restart_after: 120us
  point: before-sync
  machine: false
  count: 3
  target: {role: fuxi.tubo, machine: r1/m1}
- kind: process-crash-at
  at: 5393438us
  duration: 604151us
  restart_after: 2411us
  point: before-sync
  machine: true
  count: 1
  target: {role: shennong.analysis, machine: r1/m1}
- kind: process-crash-at
  at: 4961247us
  duration: 1023068us
  restart_after: 15685us
  point: after-sync
  machine: true
  count: 3
  target: {leader: shennong.analysis}
- kind: process-crash-at
  at: 1607643us
  duration: 4392050us
  restart_after: 307us
  point: before-sync
  machine: false
  count: 1
  target: {role: shennong.analysis, machine: r0/m1}
- kind: disk-torn
  at: 3067441us
  duration: 13242us
  target: {machine: r0/m0, mode: one}
- kind: disk-torn
  at: 4395871us
  duration: 49110us
  target: {machine: r3/m0, mode: one}
- kind: disk-torn
  at: 2543025us
  duration: 14542us
  target: {machine: r1/m1, mode: one}
- kind: network-partition
  at: 6000000us
  groups:
  - [r0/m1]
  direction: in
- kind: network-partition
  at: 6000000us
  groups:
  - [r1/m0]
  direction: out
