name: wait-outlasts-a-slow-link
question: Does a message that waits behind bulk transfers on a slow link arrive soon after the link is fast again?
seed: 280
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
  log_file: {slow_after: 60ms}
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
  budget: {servers_down: 1, disks_lost: 0, replicas: 3}
  ties: true
  liveness:
    after: 2500000us
    core: [r0/m0, r0/m1, r1/m0, r1/m1, r2/m1, r3/m0, r3/m1, clients/m0, clients/m1, clients/m2, clients/m3]
    elide: true
faults:
- kind: disk-slow
  at: 140651us
  duration: 82925us
  factor: 18.6
  target: {machine: r3/m0, mode: one}
- kind: network-loss
  at: 1486083us
  duration: 99851us
  loss: 0.013
  named: true
  target: {machine: r0/m1}
- kind: network-loss
  at: 424617us
  duration: 70658us
  loss: 0.046
  named: true
  target: {role: pangu.master, mode: all}
- kind: network-clog
  at: 588890us
  duration: 63339us
  target: {machine: r1/m1}
- kind: rack-pdu
  at: 1113816us
  duration: 735277us
  share: 0.5
  target: {rack: r0}
- kind: network-bandwidth
  at: 2043974us
  duration: 99851us
  factor: 0.00013
  target: {machine: r0/m0}
- kind: network-bandwidth
  at: 1562262us
  duration: 937738us
  factor: 0.00259
  target: {machine: r2/m1}
- kind: network-bandwidth
  at: 1281999us
  duration: 1218001us
  factor: 0.0116
  target: {machine: r0/m0}
