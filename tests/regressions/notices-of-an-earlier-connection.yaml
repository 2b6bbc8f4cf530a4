name: check-nuwa-nw10l-seed-4418
question: 'Does NW10L hold: with a healthy core, a watch tells of the change that it waits for?'
seed: 4418
duration: 3301ms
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
  log: {heartbeat: 60ms, election_timeout: 130ms, election_spread: 300ms, lease: 130ms, retry: 60ms, batch_commands: 1, announce_after: 30ms}
load:
- kind: nuwa-history
  name: ops
  clients: 5
  operations: 8
  files: 2
  think: 90ms
  script:
  - {client: 2, at: 90000000ns, op: put, key: f0, argument: '2.0'}
- {kind: lock, name: locks, clients: 2, locks: 1, hold: 60ms, think: 60ms, touch_every: 30ms, session: 400ms, stop: 900ms}
check:
  profile: swarm
  faults_until: 1s
  converge: 1500ms
  budget: {servers_down: 2, disks_lost: 0}
  ties: false
  liveness:
    after: 1000000us
    core: [r0/m0, r1/m0, r2/m0, r3/m0, r4/m0, clients/m0, clients/m1, clients/m2, clients/m3, clients/m4]
  invariants: [NW10L]
faults:
- kind: disk-io-error
  at: 106618us
  duration: 182502us
  share: 0.135
  target: {machine: r0/m0, mode: one}
- kind: network-flap
  at: 75554us
  duration: 270829us
  period: 107791us
  target: {machine: r2/m0}
- {kind: cluster-brownout, at: 410307us, duration: 31565us, factor: 1.8, power_loss_probability: 0.6, power_loss_duration: 203410us}
- {kind: network-message, source: clients/m3, target: r3/m0, number: 2, effect: delay, delay: 2470000ns}
- {kind: network-message, source: clients/m1, target: r3/m0, number: 3, effect: delay, delay: 2470000ns}
- {kind: network-message, source: r3/m0, target: r0/m0, number: 19, effect: delay, delay: 2470000ns}
- {kind: network-message, source: r0/m0, target: r3/m0, number: 20, effect: delay, delay: 2470000ns}
- {kind: network-message, source: r3/m0, target: clients/m1, number: 3, effect: delay, delay: 2470000ns}
