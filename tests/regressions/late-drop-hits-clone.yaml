name: late-drop-hits-clone
question: Does a clone stay when the answer to its server's report of the stale replica comes late?
seed: 51
duration: 11s
sample_every: 11s
cluster:
  racks: 4
  machines_per_rack: 2
  machine:
    cores: 8
    memory: 32GiB
    disks: 1
    disk: {write_bandwidth: 500MB/s, read_bandwidth: 500MB/s, seek: 1ms, sync_latency: 2ms, half_duplex: false}
    nic: 10Gbit/s
  network: {kind: tree, oversubscription: 4, stall_timeout: 500ms}
  clients: {machines: 4}
kuafu: {keepalive: 500ms, retransmit: 20ms, bulk_above: 4KiB}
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
  chunk_size: 256KiB
  lease: 500ms
  report_every: 1500ms
  scrub: {every: 1500ms}
  election: {session: 800ms, retry: 100ms}
  heartbeat: {every: 200ms, timeout: 800ms, scan: 100ms}
  repair: {delay: 0s, retry_after: 200ms, dispatch_cost: 1ms, rate: 20MB/s}
  client: {call_deadline: 300ms, data_deadline: 500ms, deadline: 5s, avoid: 400ms, backoff: 20ms, backoff_max: 200ms}
  dataset: {bytes: 1MiB, file_size: 256KiB}
  log_file: {slow_after: 60ms, acknowledged_by: majority}
load:
- kind: log-history
  name: journal
  logs: 2
  clients: 3
  outstanding: 3
  record_size: {kind: uniform, low: 100B, high: 8KiB}
  think: {kind: exponential, mean: 40ms}
  keep: {kind: exponential, mean: 500ms}
  stop: 6500ms
check:
  profile: none
  faults_until: 2500ms
  converge: 4s
  budget: {servers_down: 0, disks_lost: 0, replicas: 3}
  ties: true
  liveness:
    after: 2500000us
    core: [r0/m0, r0/m1, r1/m0, r1/m1, r2/m0, r2/m1, r3/m0, r3/m1, clients/m0, clients/m1, clients/m2, clients/m3]
    elide: true
faults:
- kind: disk-slow
  at: 1017507us
  duration: 255018us
  factor: 16.8
  target: {machine: r1/m0, mode: one}
- {kind: network-partition, at: 1496616us, duration: 286632us, direction: in, split: one}
- kind: network-loss
  at: 837365us
  duration: 892440us
  loss: 0.245
  named: true
  target: {machine: r0/m0}
- kind: switch-loss
  at: 113500us
  duration: 297127us
  target: {switch: r0/switch}
