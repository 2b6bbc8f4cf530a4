# yaml-language-server: $schema=../feitian.schema.json
name: offline-nodes
question: What becomes of machines that are down or cut off while an upgrade passes them?
description: >-
  One machine is down from before the upgrade, one crashes while it passes, and the switch of a whole rack fails, so that
  its machines keep running but are unreachable. The rollout continues without them (dayu.node_offline). They get the new
  version when they return (dayu.node_back), without a new command. The machines behind the switch never reboot.
seed: 42
duration: 15m
warmup: 30s
sample_every: 10s

cluster:
  racks: 6
  machines_per_rack: 6
  machine: {cores: 16, memory: 64GiB, disks: 1, disk: ssd-1tb, nic: 10Gbit/s}
  clients: {machines: 2}

nuwa: {servers: 3}
pangu:
  dataset: {bytes: 10GB, file_size: 64MiB}

dayu:
  releases:
    - {module: pangu, version: '1.1'}
    - {module: nuwa, version: '1.1'}
  strategy: {canary_duration: 30s, soak: 5s}
  node_timeout: 30s
  commands:
    - {kind: upgrade, at: 1m, versions: {pangu: '1.1', nuwa: '1.1'}}

load:
  - {kind: read, name: downloads, read_size: 1MiB, arrival: {kind: poisson, rate: 5/s}}
  - {kind: write, name: uploads, file_size: 4MiB, arrival: {kind: poisson, rate: 1/s}}

faults:
  - {kind: machine-crash, name: before, at: 40s, duration: 8m, target: {machine: r3/m4}}
  - {kind: machine-crash, name: meanwhile, at: 4m, duration: 6m, target: {machine: r5/m1}}
  - {kind: switch-loss, name: cut-off, at: 2m, duration: 10m, target: {switch: r4/switch}}

expect:
  - dayu.rollout_s.max < 10m
  - dayu.node_offline_s.count == 8      # all offline machines have returned, and have the new version
  - dayu.node_offline_s.open == 0
  - pangu.operations_failed_count == 0
