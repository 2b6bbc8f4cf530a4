name: disk-replaced-while-heartbeats-are-elided
question: Is a machine that was disabled for its failed disk enabled again when the disk is replaced while heartbeats are elided?
seed: 1
duration: 8s
sample_every: 8s
cluster:
  racks: 4
  machines_per_rack: 1
  machine: {cores: 2, memory: 16GB, disks: 1, disk: ssd-1tb, nic: 10Gbit/s}
  clients: {machines: 1}
nuwa: {servers: 3}
fuxi:
  masters: 2
  session: 800ms
  rebuild: 600ms
  heartbeat: {every: 150ms, timeout: 700ms, scan: 100ms}
  schedule: {adjust_every: 100ms}
  disable: {share: 0.25, reenable_after: 500ms}
check:
  profile: none
  faults_until: 3s
  converge: 3s
  invariants: [FX10L]
  liveness:
    after: 3s
    core: [r0/m0, r1/m0, r2/m0, r3/m0, clients/m0]
    elide: true
faults:
- {kind: disk-fail, at: 300ms, replace_after: 2200ms, target: {machine: r3/m0, mode: all}}
- {kind: process-kill, at: 400ms, restart_after: 50ms, target: {role: fuxi.tubo, machine: r3/m0}}
