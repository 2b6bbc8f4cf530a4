name: large-request-waits-for-a-handshake
question: Is a wait for the handshake told apart from a wait for credit?
seed: 564
duration: 434ms
cluster:
  racks: 3
  machines_per_rack: 2
  machine: {cores: 4, memory: 16GiB, disks: 1, disk: ssd-1tb, nic: 10Gbit/s}
  clients: {machines: 3}
kuafu:
  keepalive: 400ms
  retransmit: 20ms
  window: 4KiB
  inbox: 10KiB
  quantum: 1KiB
  bulk_above: 16KiB
  retry: {backoff: 25ms, jitter: equal}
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
check:
  focus: [kuafu]
  profile: none
  invariants: [KF4]
  faults_until: 1s
  converge: 1500ms
  budget: {servers_down: 1, disks_lost: 0}
  ties: false
faults:
- kind: process-kill
  at: 194332us
  restart_after: 7460us
  target: {role: kuafu.proxy, machine: r0/m1}
- kind: machine-crash
  at: 154947us
  duration: 184570us
  target: {role: kuafu.proxy, machine: r0/m0}
- kind: memory-leak
  at: 251432us
  duration: 75334us
  leak_rate: 659146MB/s
  target: {role: kuafu.proxy, machine: r1/m0}
