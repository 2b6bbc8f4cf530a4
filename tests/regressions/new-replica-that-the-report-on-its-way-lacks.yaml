name: new-replica-that-the-report-on-its-way-lacks
question: Does a log keep its open chunk when the servers that make it are registering with the master just then?
seed: 851
duration: 2393ms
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
  ties: false
  invariants: [PG15]
faults:
- kind: process-pause
  at: 351157us
  duration: 125147us
  target: {role: nuwa.server, machine: r1/m1}
- kind: process-slow
  at: 1417214us
  duration: 18542us
  factor: 30.2
  target: {leader: pangu.master}
- kind: process-restart-storm
  at: 502383us
  duration: 762199us
  interval: 392203us
  target: {role: nuwa.server, machine: r0/m1}
- kind: process-restart-storm
  at: 1570889us
  duration: 253677us
  interval: 186376us
  target: {leader: nuwa.server}
- {kind: cluster-brownout, at: 1954349us, duration: 545651us, factor: 1.5, power_loss_probability: 0.6, power_loss_duration: 102569us}
- {kind: network-message, source: r1/m1, target: r2/m1, number: 72, effect: duplicate, delay: 14900000ns}
