name: only-replica-in-the-core-is-damaged
question: Is no service demanded of a partition whose only replica in the core is damaged?
seed: 221
duration: 30s
sample_every: 30s
cluster:
  racks: 3
  machines_per_rack: 2
  machine: {cores: 8, memory: 32GiB, disks: 1, disk: ssd-1tb, nic: 10Gbit/s}
  clients: {machines: 3}
kuafu: {keepalive: 1s, retransmit: 50ms}
nuwa: {servers: 3}
pangu:
  log: {nvram: false}
  masters: 3
  replicas: 3
  chunk_size: 1MiB
  lease: 500ms
  report_every: 1500ms
  election: {session: 800ms, retry: 100ms}
  heartbeat: {every: 200ms, timeout: 800ms, scan: 100ms}
  repair: {delay: 0s, retry_after: 200ms, dispatch_cost: 1ms}
  client: {call_deadline: 300ms, data_deadline: 500ms, deadline: 5s, avoid: 400ms, backoff: 20ms, backoff_max: 200ms}
zhongkui: {servers: 1}
fuxi:
  masters: 2
  session: 1500ms
  rebuild: 1s
  call: 500ms
  retry: 200ms
  heartbeat: {every: 300ms, timeout: 900ms, scan: 150ms}
  application_master: {start: 300ms}
  tubo: {process_start: 200ms, allocation_timeout: 5s, launch_timeout: 500ms}
  services: {lease: 2500ms, renew_every: 400ms, session: 1200ms, startup_timeout: 3s, check_every: 500ms, settle: 1s}
load:
- kind: fuxi-service
  name: users
  arrival: {kind: poisson, rate: 40/s}
  warm: 3s
  stop: 24500ms
  popularity: {kind: zipf, exponent: 1}
  writes: 0.5
  deadline: 5s
  processes: 3
  service:
    name: kv
    roles:
      server:
        instances: 3
        resources: {cpu: 1}
        service: 4ms
    partitions:
      keys: 600
      count: 3
      max: 12
      commit_every: 10
      hot: {split_above: 8/s, move_above: 10/s, imbalance: 1.1, merge_below: 4/s}
check:
  profile: none
  faults_until: 16s
  converge: 8s
  budget: {servers_down: 1, disks_lost: 0}
  ties: true
  liveness:
    after: 16000000us
    core: [r0/m1, r1/m0, r2/m0, r2/m1, clients/m0, clients/m1, clients/m2]
    elide: true
    margin: 360ms
faults:
- kind: machine-crash
  at: 2306050us
  duration: 1741us
  target: {machine: r0/m1}
- kind: disk-slow
  at: 4986351us
  duration: 137531us
  factor: 11.0
  target: {machine: r0/m1, mode: one}
- kind: disk-slow
  at: 534096us
  duration: 17536us
  factor: 5.8
  target: {machine: r1/m0, mode: one}
- kind: disk-slow
  at: 346211us
  duration: 12059us
  factor: 11.0
  target: {machine: r2/m0, mode: one}
- kind: disk-torn
  at: 10641838us
  duration: 28004us
  target: {machine: r1/m0, mode: one}
- kind: disk-torn
  at: 2976064us
  duration: 30752us
  target: {machine: r1/m0, mode: one}
- kind: disk-torn
  at: 11693621us
  duration: 65034us
  target: {machine: r0/m1, mode: one}
- kind: disk-hang
  at: 3239680us
  duration: 17737us
  target: {machine: r1/m1, mode: one}
- kind: disk-readonly
  at: 465642us
  duration: 5931us
  target: {machine: r1/m0, mode: one}
- kind: network-delay
  at: 5797060us
  duration: 13242us
  delay: 10us
  delay_jitter: 38190us
  target: {role: pangu.master, mode: all}
- kind: network-delay
  at: 2993853us
  duration: 49110us
  delay: 10us
  delay_jitter: 14142us
  target: {role: pangu.master, mode: all}
  share: 0.169
- kind: network-delay
  at: 13283436us
  duration: 103855us
  delay: 10us
  delay_jitter: 62759us
  target: {role: pangu.master, mode: all}
- kind: process-restart-storm
  at: 3666856us
  duration: 82950us
  interval: 24737us
  target: {role: fuxi.jobmaster, machine: r2/m1}
- kind: disk-misdirect
  at: 11994682us
  target: {machine: r2/m1, mode: one}
- kind: network-partition
  at: 16000000us
  groups:
  - [r1/m1]
  direction: both
- kind: machine-crash
  at: 16000000us
  target: {machine: r0/m0}
