name: former-member-names-a-former-leader
question: Does the operator reach the leader if a server that has left still names an unreachable one?
seed: 870060
duration: 3300ms
sample_every: 3300ms
cluster:
  racks: 7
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
  log: {heartbeat: 30ms, election_timeout: 60ms, election_spread: 40ms, lease: 60ms, retry: 40ms}
  commands:
  - {kind: replace, at: 300ms, machine: r1/m0, by: r3/m0}
  - {kind: replace, at: 600ms, machine: r0/m0, by: r4/m0}
  replace_lost_every: 150ms
load:
- kind: nuwa-history
  name: ops
  clients: 6
  operations: 14
  files: 1
  think: 30ms
  ratios: {put: 4, cas: 1, create: 1, delete: 0.3, linearizable_read: 4, get: 0.5, stat: 0.5, watch: 0.2, ephemeral: 0.2}
  script:
  - {client: 5, at: 228413966ns, op: put, key: f0, argument: '5.5'}
  - {client: 3, at: 247664015ns, op: cas, key: f0, argument: 1:3.3}
check:
  profile: none
  faults_until: 900ms
  converge: 1500ms
  budget: {servers_down: 1, disks_lost: 0, disk_loss_probability: 0.4}
  ties: true
  liveness:
    after: 900000us
    core: [r1/m0, r2/m0, r3/m0, r4/m0, r5/m0, r6/m0, clients/m0, clients/m1, clients/m2]
    elide: true
    margin: 180ms
  invariants: [NW14L]
faults:
- kind: network-partition
  at: 900000us
  groups:
  - [r0/m0]
  direction: both
- kind: process-pause
  at: 92614us
  target: {leader: nuwa.server}
  duration: 84576us
- kind: process-kill
  at: 635893us
  target: {leader: nuwa.server}
  restart_after: 107552us
- kind: process-reply-loss
  target: {party: emitter}
  when: {reply: nuwa.ReplaceServer, nth: 2, every: 2}
  start: 0us
  until: 900000us
  duration: 0us
- kind: process-pause
  target: {party: emitter}
  when: {message: paxos.Heartbeat, caller: nuwa.server, nth: 3}
  start: 211088us
  until: 697500us
  duration: 202500us
