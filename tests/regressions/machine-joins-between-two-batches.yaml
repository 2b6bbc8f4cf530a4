name: machine-joins-between-two-batches
question: May the next batch start when a machine of the last one joins just after its gate?
seed: 3000031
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
  repair: {delay: 300ms, retry_after: 300ms, dispatch_cost: 1ms, per_server: 8}
  drain: {retry_after: 300ms, linger: 500ms}
  client: {call_deadline: 400ms, data_deadline: 800ms, deadline: 8s, avoid: 500ms, backoff: 20ms, backoff_max: 300ms, hedge: 50%}
  dataset: {bytes: 64MiB, file_size: 8MiB}
  log_file: {acknowledged_by: all, slow_after: 150ms}
dayu:
  log: {heartbeat: 30ms, election_timeout: 150ms, election_spread: 80ms, lease: 150ms, retry: 150ms, batch_commands: 4, propose_cpu: 3ms, 
      accept_cpu: 110us, replay_cpu: 3ms}
  node_timeout: 1500ms
  retry: 400ms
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
  strategy: {canary_duration: 400ms, soak: 15ms, batch: 40%}
  commands:
  - kind: upgrade
    at: 1s
    versions: {dayu: '1.1'}
  - kind: upgrade
    at: 4s
    versions: {nuwa: '1.1', pangu: '1.1'}
  - {kind: rollback, at: 9s}
  spread: {peers: true, piece: 8MiB, parallel_downloads: 4, downloads: 1, uploads: 2, seeds: 8, tracker_ttl: 10m}
operations:
- kind: machine-decommission
  at: 200ms
  target: {machine: r2/m2}
- kind: machine-drain
  at: 1s
  target: {machine: r1/m2}
- kind: machine-add
  at: 3s
  target: {machine: r1/m2}
- kind: machine-add
  at: 5s
  target: {machine: r3/m2}
- kind: machine-decommission
  at: 7s
  target: {machine: r3/m0}
load: []
check:
  focus: [dayu]
  profile: none
  faults_until: 10s
  converge: 15s
  budget: {servers_down: 1, disks_lost: 0, replicas: 3}
  ties: true
  liveness:
    after: 10000000us
    core: [r0/m0, r0/m1, r0/m2, r1/m0, r1/m1, r1/m2, r2/m1, r2/m2, r3/m0, r3/m1, r3/m2, clients/m0, clients/m1, clients/m2]
    elide: true
  invariants: [DY5]
faults:
- kind: process-kill
  at: 1410027us
  target: {role: dayu.node, machine: r0/m0}
  restart_after: 781268us
- kind: process-kill
  at: 2732998us
  target: {role: dayu.node, machine: r1/m0}
  restart_after: 808556us
