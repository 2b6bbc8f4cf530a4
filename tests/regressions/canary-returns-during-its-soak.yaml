name: canary-returns-during-its-soak
question: Is no soak demanded of a machine that was away when its batch was ordered?
seed: 30024
duration: 17052ms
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
- kind: nuwa-history
  name: ops
  clients: 2
  operations: 20
  files: 3
  think: 500ms
  script:
  - {client: 0, at: 500000000ns, op: cas, key: f2, argument: 0:0.0}
  - {client: 1, at: 500000000ns, op: stat, key: f0}
  - {client: 1, at: 1000458844ns, op: ephemeral, key: f0, argument: '1.1'}
  - {client: 0, at: 1000570430ns, op: cas, key: f1, argument: 0:0.1}
  - {client: 1, at: 1500958967ns, op: delete, key: f2}
  - {client: 0, at: 1500971860ns, op: create, key: f1, argument: '0.2'}
  - {client: 0, at: 2001340291ns, op: create, key: f2, argument: '0.3'}
  - {client: 1, at: 2001488637ns, op: delete, key: f1}
  - {client: 0, at: 2501851509ns, op: put, key: f0, argument: '0.4'}
  - {client: 1, at: 2502020082ns, op: linearizable_read, key: f2}
  - {client: 1, at: 3002163360ns, op: put, key: f1, argument: '1.5'}
  - {client: 0, at: 3002226505ns, op: create, key: f1, argument: '0.5'}
  - {client: 1, at: 3502529199ns, op: create, key: f1, argument: '1.6'}
  - {client: 0, at: 3502610789ns, op: cas, key: f1, argument: 0:0.6}
  - {client: 1, at: 4002896078ns, op: get, key: f2}
  - {client: 0, at: 4002977757ns, op: linearizable_read, key: f2}
  - {client: 1, at: 4503038929ns, op: watch, key: f1}
  - {client: 0, at: 4503119311ns, op: watch, key: f0}
  - {client: 1, at: 5003181688ns, op: cas, key: f2, argument: 0:1.9}
  - {client: 0, at: 5003262337ns, op: put, key: f0, argument: '0.9'}
  - {client: 1, at: 5503547156ns, op: put, key: f1, argument: '1.10'}
  - {client: 0, at: 5503629779ns, op: get, key: f0}
  - {client: 0, at: 6056324877ns, op: ephemeral, key: f1, argument: '0.11'}
  - {client: 1, at: 6094335577ns, op: linearizable_read, key: f2}
  - {client: 0, at: 6556824118ns, op: linearizable_read, key: f1}
  - {client: 1, at: 6594609004ns, op: linearizable_read, key: f2}
  - {client: 0, at: 7057099101ns, op: put, key: f0, argument: '0.13'}
  - {client: 1, at: 7094882875ns, op: create, key: f0, argument: '1.13'}
  - {client: 0, at: 7557598450ns, op: create, key: f2, argument: '0.14'}
  - {client: 1, at: 7595422108ns, op: get, key: f1}
  - {client: 0, at: 8058097813ns, op: put, key: f1, argument: '0.15'}
  - {client: 1, at: 8095565603ns, op: put, key: f1, argument: '1.15'}
  - {client: 0, at: 8558695618ns, op: get, key: f1}
  - {client: 1, at: 8597469770ns, op: put, key: f0, argument: '1.16'}
  - {client: 0, at: 9058838014ns, op: linearizable_read, key: f0}
  - {client: 1, at: 9097971105ns, op: delete, key: f2}
  - {client: 0, at: 9559114110ns, op: put, key: f1, argument: '0.18'}
  - {client: 1, at: 9598471526ns, op: delete, key: f2}
  - {client: 0, at: 10059613511ns, op: linearizable_read, key: f1}
  - {client: 1, at: 10098972928ns, op: put, key: f1, argument: '1.19'}
check:
  profile: none
  faults_until: 10s
  converge: 15s
  budget: {servers_down: 1, disks_lost: 0, replicas: 3}
  ties: true
  liveness:
    after: 10000000us
    core: [r0/m0, r0/m1, r0/m2, r1/m1, r1/m2, r2/m0, r2/m1, r2/m2, r3/m0, r3/m1, r3/m2, clients/m0, clients/m1, clients/m2]
    elide: true
    margin: 450ms
  invariants: [DY5]
faults:
- kind: machine-crash
  at: 2691653us
  duration: 17411us
  target: {machine: r3/m0}
- kind: machine-slow
  at: 3586333us
  duration: 945741us
  factor: 14.3
  target: {machine: r2/m0}
- kind: network-duplicate
  at: 7966342us
  duration: 159693us
  share: 0.202
  after: 740us
  target: {machine: r2/m1}
- kind: network-reset
  at: 3720021us
  target: {machine: r0/m0}
- kind: disk-bitrot
  at: 5806124us
  target: {machine: r0/m2, mode: one}
- kind: disk-bitrot
  at: 5720562us
  target: {machine: r1/m2, mode: one}
- kind: disk-bitrot
  at: 1143670us
  target: {machine: r1/m0, mode: one}
- kind: network-flap
  at: 5000000us
  period: 4407ms
  down: 0.8
  target: {machine: r1/m0}
sample_every: 17052ms
