# yaml-language-server: $schema=../feitian.schema.json
name: check-operations
question: Does the platform get its new versions, and lose none that it needs, while machines come and go and anything fails?
description: >-
  For `feitian check`: Dayu upgrades Nuwa, Pangu and itself on twelve machines, while a machine joins, one is drained and two
  leave for good. One of the releases never serves, so that it must be rolled back. Seeds vary the order of all this, and
  pause, stop and repeat rollouts. Random faults occur in the first ten seconds.
seed: 1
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
  drain: {retry_after: 300ms, linger: 500ms}  # machines are switched off among the faults
  client:
    call_deadline: 400ms
    data_deadline: 800ms
    deadline: 8s
    avoid: 500ms
    backoff: 20ms
    backoff_max: 300ms
  dataset: {bytes: 64MiB, file_size: 8MiB}

dayu:
  log: {heartbeat: 60ms, election_timeout: 150ms, election_spread: 80ms, lease: 150ms}
  node_timeout: 1500ms
  retry: 200ms
  releases:
    # The packages for joining machines are small too.
    - {module: nuwa, version: '1.0', size: 8MiB}
    - {module: zhongkui, version: '1.0', size: 8MiB}
    - {module: pangu, version: '1.0', size: 8MiB}
    - {module: nuwa, version: '1.1', size: 8MiB, start: 50ms}
    - {module: pangu, version: '1.1', size: 8MiB, start: 0s, needs: {nuwa: '1.1'}, convert: 220ms}  # runs before it serves
    - {module: pangu, version: '1.2', size: 8MiB, start: 1m, needs: {nuwa: '1.1'}, healthy_within: 500ms}
    - {module: dayu, version: '1.1', size: 8MiB, start: 20ms}
  strategy: {canary_duration: 400ms, soak: 30ms, batch: 40%}
  commands:
    - {kind: upgrade, at: 500ms, versions: {pangu: '1.1', nuwa: '1.1'}}
    - {kind: upgrade, at: 8s, versions: {pangu: '1.2'}}

operations: &operations
  - {kind: machine-add, at: 1500ms, target: {machine: r3/m2}}
  - {kind: machine-drain, at: 2500ms, target: {machine: r1/m2}}
  - {kind: machine-decommission, at: 4s, target: {machine: r2/m2}}
  - {kind: machine-decommission, at: 4s, target: {machine: r3/m0}}

load:
  - {kind: write, name: files, file_size: 4MiB, clients: 1, think: 500ms, stop: 12s}
  - {kind: append, name: log, record_size: 16KiB, files: 3, clients: 1, think: 150ms, stop: 12s}  # open chunks on drained servers
  - {kind: read, name: reads, read_size: 1MiB, clients: 1, think: 500ms, stop: 12s}
  - {kind: read, name: after, read_size: 1MiB, clients: 1, think: 500ms, start: 25s, stop: 28s}
  - {kind: nuwa-history, name: ops, clients: 2, operations: 20, files: 3, think: 500ms}

check:
  seeds: 15
  focus: [dayu]
  profile: swarm
  faults_until: 10s
  converge: 15s
  budget: {servers_down: 1, disks_lost: 0, replicas: 3}
  knobs:
    pangu.placement: [pangu, pangu, crush, crush, rendezvous, hdfs, copyset]
    pangu.redundancy: [null, null, rs-2-2]
    dayu.commands:
      - - {kind: upgrade, at: 500ms, versions: {pangu: '1.1', nuwa: '1.1'}}
        - {kind: upgrade, at: 8s, versions: {pangu: '1.2'}}
      - - {kind: upgrade, at: 500ms, versions: {pangu: '1.2', nuwa: '1.1'}}
        - {kind: upgrade, at: 8s, versions: {dayu: '1.1'}}
      - - {kind: upgrade, at: 1s, versions: {dayu: '1.1'}}
        - {kind: upgrade, at: 4s, versions: {nuwa: '1.1', pangu: '1.1'}}
        - {kind: rollback, at: 9s}
      - - {kind: upgrade, at: 500ms, versions: {pangu: '1.1', nuwa: '1.1'}}
        - {kind: pause, at: 1500ms}
        - {kind: resume, at: 3s}
        - {kind: upgrade, at: 4s, versions: {dayu: '1.1'}}
        - {kind: pause, at: 6s}
        - {kind: resume, at: 7s}
      - - {kind: upgrade, at: 500ms, versions: {nuwa: '1.1'}}
        - {kind: stop, at: 1200ms}
        - {kind: upgrade, at: 2s, versions: {nuwa: '1.1'}}
        - {kind: upgrade, at: 5s, versions: {pangu: '1.1'}}
        - {kind: pause, at: 8s}
        - {kind: rollback, at: 9s}
    operations:
      - *operations
      - - {kind: machine-decommission, at: 200ms, target: {machine: r2/m2}}
        - {kind: machine-drain, at: 1s, target: {machine: r1/m2}}
        - {kind: machine-add, at: 3s, target: {machine: r1/m2}}
        - {kind: machine-add, at: 5s, target: {machine: r3/m2}}
        - {kind: machine-decommission, at: 7s, target: {machine: r3/m0}}

expected_warnings:
  # Pangu 1.2 is the release that never serves: its rollout is meant to be rolled back.
  - the rollout cannot end in time
