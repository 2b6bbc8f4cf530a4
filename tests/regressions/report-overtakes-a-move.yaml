name: report-overtakes-a-move
question: Does a moved replica stay when its server reports it before the master hears that the move has ended?
seed: 3
duration: 30s
sample_every: 30s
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
  drain: {retry_after: 300ms}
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
    start: 100ms
    needs: {nuwa: '1.1'}
    convert: 120ms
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
    versions: {pangu: '1.2', nuwa: '1.1'}
  - kind: upgrade
    at: 8s
    versions: {dayu: '1.1'}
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
- kind: machine-drain
  at: 4s
  target: {machine: r0/m2}
load:
- {kind: write, name: files, file_size: 4MiB, clients: 1, think: 500ms, stop: 12s}
- {kind: append, name: log, record_size: 16KiB, files: 3, clients: 1, think: 150ms, stop: 12s}
- {kind: read, name: reads, read_size: 1MiB, clients: 1, think: 500ms, stop: 12s}
- {kind: read, name: after, read_size: 1MiB, clients: 1, think: 500ms, start: 25s, stop: 28s}
- {kind: nuwa-history, name: ops, clients: 2, operations: 20, files: 3, think: 500ms}
check:
  profile: none
  faults_until: 10s
  converge: 15s
  budget: {servers_down: 1, disks_lost: 0, replicas: 3}
  ties: true
  liveness:
    after: 10000000us
    core: [r0/m1, r0/m2, r1/m0, r1/m1, r1/m2, r2/m0, r2/m1, r2/m2, r3/m0, r3/m1, r3/m2, clients/m0, clients/m1, clients/m2]
    elide: true
faults:
- kind: network-partition
  every: 194525us
  start: 2850180us
  until: 9902738us
  duration: 97262us
  direction: both
  among: dayu.master
  split: majority
  target: {leader: dayu.master}
- kind: process-crash-at
  at: 578293us
  duration: 9368525us
  restart_after: 53182us
  point: after-sync
  machine: false
  target: {role: dayu.master, machine: r0/m0}
- kind: process-crash-at
  at: 2016910us
  duration: 7938023us
  restart_after: 45067us
  point: after-sync
  machine: true
  target: {role: pangu.master, machine: r2/m0}
