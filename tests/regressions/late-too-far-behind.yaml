name: check-nuwa-nw15-seed-51
question: 'Does NW15 hold: with a healthy core, every operation that is under way or begun ends with its effect known?'
seed: 51
duration: 5001ms
cluster:
  racks: 5
  machines_per_rack: 1
  machine: {cores: 4, memory: 16GiB, disks: 1, disk: ssd-1tb, nic: 10Gbit/s}
  clients: {machines: 5}
kuafu: {keepalive: 400ms, retransmit: 20ms}
nuwa:
  servers: 5
  session: 800ms
  request_deadline: 250ms
  retry: 20ms
  backoff_max: 200ms
  log: {heartbeat: 60ms, election_timeout: 130ms, election_spread: 80ms, lease: 130ms, retry: 60ms, snapshot_every: 4}
load:
- kind: nuwa-history
  name: ops
  clients: 5
  operations: 12
  files: 2
  think: 100ms
  script:
  - {client: 0, at: 1142789754ns, op: put, key: f1, argument: '0.9'}
  - {client: 4, at: 1142861816ns, op: ephemeral, key: f0, argument: '4.9'}
  - {client: 4, at: 2499999998ns, op: delete, key: f1}
check:
  profile: swarm
  faults_until: 1500ms
  converge: 2s
  budget: {servers_down: 2, disks_lost: 0}
  liveness:
    after: 1500000us
    core: [r0/m0, r1/m0, r2/m0, r3/m0, r4/m0, clients/m0, clients/m1, clients/m2, clients/m3, clients/m4]
  invariants: [NW15]
faults:
- kind: network-partition
  at: 1097005us
  duration: 402995us
  groups:
  - [r0/m0]
  direction: in
