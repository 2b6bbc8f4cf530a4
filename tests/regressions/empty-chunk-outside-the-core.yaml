name: empty-chunk-outside-the-core
question: Is no repair demanded of an empty chunk whose only server is dead?
seed: 30099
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
  chunk_size: 1MiB
  lease: 500ms
  report_every: 1500ms
  scrub: {every: 1500ms}
  election: {session: 800ms, retry: 100ms}
  heartbeat: {every: 200ms, timeout: 800ms, scan: 100ms}
  repair: {delay: 0s, retry_after: 200ms, dispatch_cost: 1ms, rate: 20MB/s}
  client: {call_deadline: 300ms, data_deadline: 500ms, deadline: 5s, avoid: 400ms, backoff: 20ms, backoff_max: 200ms}
  dataset: {bytes: 16MiB, file_size: 2MiB}
load:
- {kind: write, name: files, file_size: 1536KiB, clients: 1, think: 200ms, stop: 7s}
- {kind: append, name: log, record_size: 128KiB, clients: 2, think: 80ms, stop: 7s}
- {kind: read, name: reads, read_size: 256KiB, clients: 1, think: 100ms, stop: 7s}
check:
  profile: none
  faults_until: 2500ms
  converge: 4s
  budget: {servers_down: 1, disks_lost: 0, replicas: 3}
  ties: false
  liveness:
    after: 2500000us
    core: [r0/m0, r0/m1, r1/m1, r2/m0, r3/m0, r3/m1, clients/m0, clients/m1, clients/m2, clients/m3]
    elide: true
  invariants: [PG3]
faults:
- kind: network-partition
  at: 1911330us
  duration: 588670us
  direction: both
  among: pangu.master
  split: one
  target: {role: pangu.master}
- kind: network-partition
  at: 239184us
  duration: 337003us
  direction: both
  among: nuwa.server
  split: one
  target: {role: nuwa.server}
- kind: network-partition
  at: 1581315us
  duration: 643975us
  direction: both
  among: nuwa.server
  split: majority
  target: {leader: nuwa.server}
- kind: network-partition
  at: 415427us
  duration: 547722us
  direction: out
  among: pangu.master
  split: one
  target: {role: pangu.master}
- kind: network-loss
  at: 1006291us
  duration: 1493709us
  loss: 0.316
  named: true
  target: {role: pangu.master, mode: all}
- kind: network-reorder
  at: 5369us
  duration: 109813us
  share: 0.15
  gap: 1537us
  target: {role: nuwa.server, mode: all}
- kind: switch-loss
  at: 722751us
  duration: 667601us
  target: {switch: r1/switch}
- kind: machine-crash
  at: 2500000us
  target: {machine: r2/m1}
