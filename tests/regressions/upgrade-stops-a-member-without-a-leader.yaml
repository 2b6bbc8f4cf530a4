# A member had no leader for a moment. Dayu took it for stopped, and upgraded it although the quorum needed it.
name: check-operations-dy2-seed-4005
question: 'Does DY2 hold: Dayu stops no more of a role at once than it may, all in one rack, and leaves every group its majority?'
seed: 4005
duration: 4702ms
cluster:
  racks: 4
  machines_per_rack: 3
  machine: {cores: 8, memory: 32GiB, disks: 1, disk: ssd-1tb, nic: 10Gbit/s}
  network: {kind: tree, oversubscription: 4, stall_timeout: 1s}
  clients: {machines: 3}
kuafu: {keepalive: 500ms, retransmit: 20ms}
nuwa:
  servers: 3
  session: 1200ms
  request_deadline: 300ms
  retry: 30ms
  backoff_max: 200ms
  log: {heartbeat: 60ms, election_timeout: 150ms, election_spread: 80ms, lease: 150ms}
pangu:
  log: {nvram: false}
  masters: 3
  replicas: 3
  chunk_size: 4MiB
  lease: 800ms
  report_every: 2s
  election: {session: 1200ms, retry: 100ms}
  heartbeat: {every: 200ms, timeout: 1200ms, scan: 100ms}
  scrub: {every: 3s}
  repair: {delay: 300ms, retry_after: 300ms, dispatch_cost: 1ms}
  drain: {retry_after: 300ms, linger: 500ms}
  client: {call_deadline: 400ms, data_deadline: 800ms, deadline: 8s, avoid: 500ms, backoff: 20ms, backoff_max: 300ms}
  dataset: {bytes: 64MiB, file_size: 8MiB}
dayu:
  log: {heartbeat: 60ms, election_timeout: 150ms, election_spread: 80ms, lease: 150ms}
  node_timeout: 1500ms
  retry: 200ms
  releases:
  - {module: nuwa, version: '1.0', size: 8MiB}
  - {module: zhongkui, version: '1.0', size: 8MiB}
  - {module: pangu, version: '1.0', size: 8MiB}
  - {module: nuwa, version: '1.1', size: 8MiB, start: 50ms}
  - module: pangu
    version: '1.1'
    size: 8MiB
    start: 0s
    needs: {nuwa: '1.1'}
    convert: 220ms
  - module: pangu
    version: '1.2'
    size: 8MiB
    start: 1m
    needs: {nuwa: '1.1'}
    healthy_within: 500ms
  - {module: dayu, version: '1.1', size: 8MiB, start: 20ms}
  strategy: {canary_duration: 400ms, soak: 30ms, batch: 40%}
  commands:
  - kind: upgrade
    at: 500ms
    versions: {pangu: '1.1', nuwa: '1.1'}
  - kind: upgrade
    at: 8s
    versions: {pangu: '1.2'}
operations:
- kind: machine-add
  at: 1500ms
  target: {machine: r3/m2}
- kind: machine-drain
  at: 2500ms
  target: {machine: r1/m2}
- kind: machine-decommission
  at: 4s
  target: {machine: r2/m2}
- kind: machine-decommission
  at: 4s
  target: {machine: r3/m0}
load: []
check:
  focus: [dayu]
  profile: none
  faults_until: 10s
  converge: 15s
  budget: {servers_down: 1, disks_lost: 0, replicas: 3}
  ties: false
  invariants: [DY2]
expected_warnings: [the rollout cannot end in time]
faults:
- kind: machine-crash
  at: 631156us
  duration: 9000000us
  target: {machine: r1/m1}
- kind: machine-crash
  at: 3703448us
  duration: 879043us
  target: {machine: r0/m1}
