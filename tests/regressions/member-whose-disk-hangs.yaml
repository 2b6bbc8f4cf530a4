name: member-whose-disk-hangs
question: 'Does NW15 hold: with a healthy core, every operation that is under way or begun ends with its effect known?'
seed: 330
duration: 4s
sample_every: 4s
cluster:
  racks: 5
  machines_per_rack: 1
  machine: {cores: 4, memory: 16GiB, disks: 1, disk: ssd-1tb, nic: 10Gbit/s}
  clients: {machines: 5}
kuafu: {keepalive: 400ms, retransmit: 30ms}
nuwa:
  servers: 5
  session: 800ms
  request_deadline: 250ms
  retry: 30ms
  backoff_max: 200ms
  log: {heartbeat: 70ms, election_timeout: 150ms, election_spread: 10ms, lease: 150ms, retry: 60ms}
zhongkui: {servers: 1}
load:
- kind: nuwa-history
  name: ops
  clients: 5
  operations: 4
  files: 2
  think: 30ms
  script:
  - {client: 2, at: 30000000ns, op: put, key: f0, argument: '2.0'}
  - {client: 2, at: 830000000ns, op: cas, key: f0, argument: 0:2.1}
check:
  profile: none
  faults_until: 320ms
  converge: 3100ms
  end_early: {quiet: 450ms, full_run_share: 0.05}
  budget: {servers_down: 1, disks_lost: 1}
  ties: false
  liveness:
    after: 320000us
    core: [r0/m0, r1/m0, r2/m0, r4/m0, clients/m0, clients/m1, clients/m2, clients/m3, clients/m4]
  invariants: [NW15]
faults:
- kind: machine-crash
  at: 123304us
  duration: 196696us
  target: {machine: r1/m0}
- kind: machine-crash
  at: 23344us
  duration: 176673us
  target: {machine: r0/m0}
- kind: network-flap
  at: 136838us
  duration: 183162us
  period: 263969us
  target: {machine: r0/m0}
- kind: disk-hang
  at: 215659us
  target: {machine: r4/m0, mode: all}
- kind: network-partition
  at: 320000us
  groups:
  - [r3/m0]
  direction: out
