name: restart-slot-freed-by-a-broken-call
question: Does the next rack wait for a node daemon whose own restart breaks the install call?
seed: 155
duration: 5s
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
  strategy: {canary_duration: 400ms, soak: 30ms, batch: 40%, canary: 4}
  commands:
  - kind: upgrade
    at: 500ms
    versions: {dayu: '1.1'}
operations: []
load: []
check:
  focus: [dayu]
  profile: none
  faults_until: 10s
  converge: 15s
  budget: {servers_down: 1, disks_lost: 0, replicas: 3}
  ties: false
  invariants: [DY2]
faults: []
