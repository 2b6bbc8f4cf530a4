name: standby-authority-misses-a-key
question: Is an authority elected when the next candidate's machine has missed a key, and so rejects Nuwa's notices?
seed: 5
duration: 6200ms
sample_every: 6200ms
cluster:
  racks: 3
  machines_per_rack: 3
  machine: {cores: 4, memory: 16GiB, disks: 1, disk: ssd-1tb, nic: 10Gbit/s}
  clients: {machines: 3}
kuafu: {keepalive: 400ms, retransmit: 20ms}
nuwa:
  servers: 3
  session: 800ms
  request_deadline: 250ms
  retry: 20ms
  backoff_max: 200ms
  log: {heartbeat: 60ms, election_timeout: 130ms, election_spread: 80ms, lease: 130ms, retry: 60ms}
load:
- {kind: key-rotation, name: keys, start: 300ms, every: 450ms, stop: 2400ms}
- kind: attack
  name: mallory
  machine: r1/m2
  attempts: [no-capability, forged, altered, stolen, impersonated, widened, self-signed-root, out-of-scope]
  settle: 2s
  arrival: {kind: constant, rate: 40/s}
  borderline: {kind: constant, rate: 8/s}
  stop: 4200ms
- kind: rpc
  name: echo
  servers:
    machines: [r0/m0, r1/m0, r2/m0]
  callers:
    machines: [r0/m1, r1/m1, r2/m1]
    per_machine: 1
  discovery: {service: echo, balance: round-robin}
  arrival: {kind: poisson, rate: 40/s}
  service: {kind: exponential, mean: 1ms}
  deadline: 500ms
  stop: 4s
- {kind: nuwa-history, name: after, clients: 2, operations: 2, files: 1, think: 20ms, start: 3400ms}
check:
  focus: [zhongkui]
  profile: none
  invariants: [ZG8]
  faults_until: 1500ms
  converge: 1600ms
  budget: {servers_down: 0, disks_lost: 0}
  ties: true
  liveness:
    after: 1500000us
    core: [r0/m0, r0/m1, r0/m2, r1/m0, r1/m1, r1/m2, r2/m0, r2/m1, r2/m2, clients/m0, clients/m1, clients/m2]
    elide: true
    margin: 390ms
zhongkui: {session: 600ms, lifetime: 3300ms, renew_before: 2300ms, overlap: 3300ms, skew: 50ms}
faults:
- kind: disk-fsync-fail
  at: 934604us
  target: {machine: r1/m1, mode: one}
- kind: network-loss
  at: 901177us
  duration: 16832us
  loss: 0.147
  named: true
  target: {machine: r2/m0}
- kind: network-clog
  at: 10662us
  duration: 1150162us
  target: {follower: zhongkui.authority}
- kind: rack-pdu
  at: 1157977us
  duration: 129223us
  share: 0.5
  target: {rack: r2}
- {kind: cluster-brownout, at: 860520us, duration: 39041us, factor: 4.7, power_loss_probability: 0.3, power_loss_duration: 154678us}
- {kind: cluster-brownout, at: 1274801us, duration: 225199us, factor: 2.3, power_loss_probability: 0.6, power_loss_duration: 233263us}
- kind: operator-rolling-restart
  at: 774963us
  duration: 496445us
  down: 25860us
  pause: 6458us
  target: {role: kuafu.proxy, mode: all}
