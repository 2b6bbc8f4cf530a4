name: master-without-its-log-is-elected
question: Does a master that lost its disk, and so can never lead the log, make way when Nuwa elects it?
seed: 1
duration: 7s
sample_every: 7s
cluster:
  racks: 3
  machines_per_rack: 1
  machine: {cores: 8, memory: 32GiB, disks: 1, disk: ssd-1tb, nic: 10Gbit/s}
kuafu: {keepalive: 500ms, retransmit: 20ms}
nuwa:
  servers: 3
  session: 800ms
  request_deadline: 200ms
  retry: 30ms
  backoff_max: 150ms
  log: {heartbeat: 60ms, election_timeout: 120ms, election_spread: 60ms, lease: 120ms}
pangu:
  log: {nvram: false}
  repair: {dispatch_cost: 1.9s}
  masters: 3
  election: {session: 800ms, retry: 100ms}
  heartbeat: {every: 200ms, timeout: 800ms, scan: 100ms}
check:
  profile: none
  faults_until: 2s
  converge: 3s
  budget: {servers_down: 0, disks_lost: 1}
  liveness:
    after: 2s
    core: [r0/m0, r1/m0, r2/m0]
faults:
# The other two masters join the election again after the one with the empty disk, which is therefore next.
- {kind: machine-loss, at: 100ms, replace_after: 200ms, target: {machine: r2/m0}}
- {kind: process-kill, at: 1200ms, restart_after: 50ms, target: {role: pangu.master, machine: r1/m0}}
- {kind: process-kill, at: 1400ms, restart_after: 50ms, target: {role: pangu.master, machine: r0/m0}}
