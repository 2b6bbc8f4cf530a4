name: master-that-registers-before-the-tubos
question: Does a new ServiceMaster learn of a worker whose Tubo has not reported to a new FuxiMaster yet?
seed: 14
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
  grace: 500ms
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
    core: [r0/m1, r1/m0, r2/m0, r2/m1, r3/m0, r3/m1, r4/m0, r4/m1, clients/m0, clients/m1]
    elide: true
faults:
- kind: machine-crash
  at: 2253565us
  duration: 252342us
  target: {machine: r2/m0}
- kind: machine-crash
  at: 1056488us
  duration: 24869us
  target: {machine: r1/m0}
- kind: machine-crash
  at: 4874867us
  duration: 42451us
  target: {machine: r1/m1}
- kind: machine-crash
  at: 1625285us
  duration: 42451us
  target: {machine: r2/m1}
- kind: machine-crash
  at: 4204603us
  duration: 29721us
  target: {machine: r0/m1}
- kind: machine-crash
  at: 1328547us
  duration: 735277us
  target: {machine: r1/m1}
- kind: machine-crash
  at: 4354570us
  duration: 514791us
  target: {machine: r2/m1}
- kind: process-pause
  at: 5297202us
  duration: 702798us
  target: {role: dayu.master, machine: r1/m0}
- kind: process-pause
  at: 4899466us
  duration: 884926us
  target: {role: pangu.master, machine: r1/m0}
- kind: process-crash-at
  at: 2165988us
  duration: 3814012us
  restart_after: 20000us
  point: before-sync
  machine: true
  count: 4
  target: {role: nuwa.server, machine: r0/m1}
- kind: process-crash-at
  at: 5296468us
  duration: 674448us
  restart_after: 29084us
  point: after-sync
  machine: false
  count: 3
  target: {role: fuxi.worker, machine: r3/m0}
- kind: process-crash-at
  at: 3451058us
  duration: 2543550us
  restart_after: 5392us
  point: before-sync
  machine: true
  count: 3
  target: {role: pangu.master, machine: r0/m0}
- kind: process-crash-at
  at: 1559834us
  duration: 4165104us
  restart_after: 275062us
  point: after-sync
  machine: false
  count: 2
  target: {role: fuxi.worker, machine: r1/m1}
- kind: process-crash-at
  at: 1444025us
  duration: 4224275us
  restart_after: 331700us
  point: before-sync
  machine: true
  count: 1
  target: {role: pangu.master, machine: r1/m0}
- kind: process-crash-at
  at: 948668us
  duration: 4862184us
  restart_after: 189148us
  point: after-sync
  machine: true
  count: 3
  target: {role: fuxi.tubo, machine: r0/m0}
- kind: process-crash-at
  at: 3118119us
  duration: 2880676us
  restart_after: 1205us
  point: before-sync
  machine: true
  count: 4
  target: {role: nuwa.server, machine: r2/m1}
- kind: process-crash-at
  at: 4917104us
  duration: 1047823us
  restart_after: 35073us
  point: after-sync
  machine: true
  count: 2
  target: {role: fuxi.worker, machine: r2/m0}
- kind: disk-torn
  at: 3641181us
  duration: 407246us
  target: {machine: r0/m1, mode: one}
- kind: disk-torn
  at: 3119765us
  duration: 337709us
  target: {machine: r0/m0, mode: one}
- kind: disk-torn
  at: 3556176us
  duration: 307529us
  target: {machine: r2/m1, mode: one}
- kind: disk-torn
  at: 5259421us
  duration: 740579us
  target: {machine: r2/m1, mode: one}
- kind: disk-torn
  at: 3479065us
  duration: 255018us
  target: {machine: r1/m0, mode: one}
- kind: disk-torn
  at: 4020936us
  duration: 1140477us
  target: {machine: r0/m0, mode: one}
- kind: network-partition
  at: 6000000us
  groups:
  - [r1/m1]
  direction: out
- kind: network-flap
  at: 3000000us
  period: 3637ms
  down: 0.8
  target: {machine: r0/m0}
