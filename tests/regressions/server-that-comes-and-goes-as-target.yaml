name: server-that-comes-and-goes-as-target
question: Is a chunk restored when the emptiest server answers only now and then?
seed: 133
duration: 11s
sample_every: 11s
cluster:
  racks: 4
  machines_per_rack: 2
  machine: {cores: 8, memory: 32GiB, disks: 1, disk: ssd-1tb, nic: 10Gbit/s}
  network: {kind: tree, oversubscription: 4, stall_timeout: 500ms}
  clients: {machines: 4}
kuafu: {keepalive: 500ms, retransmit: 20ms}
nuwa:
  servers: 3
  session: 800ms
  request_deadline: 200ms
  retry: 30ms
  backoff_max: 150ms
  log: {heartbeat: 60ms, election_timeout: 120ms, election_spread: 60ms, lease: 120ms}
pangu:
  log: {nvram: false}
  masters: 3
  replicas: 3
  chunk_size: 64KiB
  lease: 500ms
  report_every: 1500ms
  scrub: {every: 1500ms}
  election: {session: 800ms, retry: 100ms}
  heartbeat: {every: 200ms, timeout: 800ms, scan: 100ms}
  repair: {delay: 0s, retry_after: 200ms, dispatch_cost: 1ms, rate: 1MB/s}
  client: {call_deadline: 300ms, data_deadline: 500ms, deadline: 5s, avoid: 400ms, backoff: 20ms, backoff_max: 200ms}
  dataset: {bytes: 1MiB, file_size: 128KiB}
  writer_lease: 400ms
  block_file: {slow_after: 150ms}
load:
- {kind: write, name: files, file_size: 96KiB, clients: 1, think: 400ms, stop: 7s}
- kind: block-history
  name: volumes
  clients: 4
  files: 2
  file_size: 96KiB
  max_opens: 40
  operations: 12
  think: 5ms
  abandon_probability: 50%
  abandon_duration: {kind: uniform, low: 100ms, high: 800ms}
  stop: 5s
check:
  profile: none
  faults_until: 2500ms
  converge: 4s
  budget: {servers_down: 1, disks_lost: 0, replicas: 3}
  ties: false
  liveness:
    after: 2500000us
    core: [r1/m0, r1/m1, r2/m0, r2/m1, r3/m0, r3/m1, clients/m0, clients/m1, clients/m2, clients/m3]
  invariants: [PG3]
faults:
- kind: network-flap
  at: 1250000us
  period: 1000ms
  down: 0.8
  target: {machine: r0/m1}
