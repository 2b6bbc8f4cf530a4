name: watcher-outside-the-core
question: Is a watch left alone whose machine is down for good?
seed: 128
duration: 16s
sample_every: 16s
cluster:
  racks: 3
  machines_per_rack: 1
  machine: {cores: 4, memory: 16GiB, disks: 1, disk: ssd-1tb, nic: 10Gbit/s}
  clients: {machines: 3}
kuafu: {keepalive: 400ms, retransmit: 20ms}
nuwa:
  servers: 3
  session: 800ms
  request_deadline: 200ms
  retry: 20ms
  backoff_max: 100ms
  log: {heartbeat: 30ms, election_timeout: 60ms, election_spread: 250ms, lease: 60ms, retry: 40ms, snapshot_every: 10000, window: 4, 
      batch_commands: 1}
load:
- {kind: nuwa-history, name: ops, clients: 2, operations: 8, files: 1, think: 90ms}
- kind: attack
  name: mallory
  machine: r1/m0
  start: 500ms
  stop: 13500ms
  arrival: {kind: constant, rate: 60/s}
- {kind: nuwa-history, name: after, clients: 1, operations: 2, files: 1, think: 50ms, start: 15100ms}
check:
  profile: none
  faults_until: 12s
  converge: 3s
  budget: {servers_down: 1, disks_lost: 0}
  ties: true
  liveness:
    after: 12000000us
    core: [r1/m0, r2/m0, clients/m0, clients/m1, clients/m2]
    elide: false
faults:
- kind: rack-pdu
  at: 6768622us
  duration: 15220us
  share: 0.5
  target: {rack: r1}
- kind: rack-pdu
  at: 701219us
  duration: 53001us
  share: 0.3
  target: {rack: r1}
- kind: rack-pdu
  at: 1396155us
  duration: 129223us
  share: 0.3
  target: {rack: r0}
- kind: machine-crash
  at: 12000000us
  target: {machine: r0/m0}
