name: paused-server-dies-with-unread-requests
question: Is the credit of a request returned when the paused process that has not read it is killed?
seed: 2000059
duration: 3300ms
sample_every: 3300ms
cluster:
  racks: 3
  machines_per_rack: 2
  machine: {cores: 4, memory: 16GiB, disks: 1, disk: ssd-1tb, nic: 10Gbit/s}
  clients: {machines: 3}
kuafu: {keepalive: 400ms, retransmit: 20ms, window: 1KiB, inbox: 10KiB, quantum: 1KiB, bulk_above: 16KiB}
nuwa:
  servers: 3
  session: 800ms
  request_deadline: 250ms
  retry: 20ms
  backoff_max: 200ms
  log: {heartbeat: 60ms, election_timeout: 130ms, election_spread: 80ms, lease: 130ms, retry: 60ms}
load:
- kind: rpc
  name: small
  servers:
    machines: [r0/m0, r1/m0]
  callers:
    machines: [r0/m1, r2/m1]
    per_machine: 2
  discovery: {service: small, balance: round-robin}
  outstanding: 12
  think: {kind: exponential, mean: 60ms}
  request_size: 1KiB
  large: {every: 7, size: 9KiB}
  reply_size: 2KiB
  service: {kind: exponential, mean: 8ms}
  deadline: 150ms
  stop: 1100ms
- kind: rpc
  name: blocks
  servers:
    machines: [r2/m0]
  callers:
    machines: [r0/m1]
    per_machine: 1
  outstanding: 2
  think: {kind: exponential, mean: 30ms}
  request_size: 64KiB
  reply_size: 256B
  service: {kind: constant, value: 1ms}
  deadline: 300ms
  stop: 1100ms
- {kind: nuwa-history, name: after, clients: 2, operations: 2, files: 1, think: 20ms, start: 2600ms}
check:
  focus: [kuafu]
  profile: none
  invariants: [KF4]
  faults_until: 1s
  converge: 1500ms
  budget: {servers_down: 1, disks_lost: 0}
  ties: true
  liveness:
    after: 1000000us
    core: [r0/m0, r0/m1, r1/m0, r1/m1, r2/m0, r2/m1, clients/m0, clients/m1, clients/m2]
    elide: true
    margin: 390ms
faults:
- kind: process-kill
  at: 813515us
  restart_after: 17411us
  target: {leader: nuwa.server}
- kind: machine-crash
  at: 126240us
  duration: 7141us
  target: {role: kuafu.proxy, machine: r2/m1}
- kind: process-pause
  at: 528278us
  duration: 332785us
  target: {leader: nuwa.server}
- kind: process-kill
  target: {party: emitter}
  when: {fact: replog.member_recovered, nth: 1, delay: 334us}
  start: 0us
  until: 550000us
  restart_after: 450000us
- kind: process-pause
  target: {party: emitter}
  when: {message: paxos.HeartbeatSeen, caller: nuwa.server, nth: 1, delay: 23us}
  start: 0us
  until: 550000us
  duration: 450000us
