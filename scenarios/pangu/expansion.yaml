# yaml-language-server: $schema=../feitian.schema.json
name: expansion
question: A cluster that is half full grows by a fifth under load. Who fills up, what moves, and what do users feel?
description: >-
  The last machine of each of five racks is switched off and empty until all five are added at one minute:
  25 machines become 30. Perfect balance would have a sixth of the data on the new ones; threshold stops moving at the
  edge of its band, and the placement, which prefers the emptier of a few, does the rest with what is written. Disks are
  small, so that eight minutes show the whole story. Vary `pangu.rebalance` to compare: none, lazy, threshold, two-choices,
  greedy.
seed: 42
duration: 8m

cluster:
  racks: 5
  machines_per_rack: 6
  machine: {cores: 24, memory: 96GiB, disks: 4, disk: {capacity: 10GB}, nic: 10Gbit/s}
  network: {kind: tree, oversubscription: 4}

pangu:
  replicas: 3
  placement: pangu
  rebalance: {kind: threshold, threshold: 5%}
  dataset: {bytes: 167GB, file_size: 256MiB}

load:
  - {kind: write, name: ingest, file_size: 64MiB, arrival: {kind: poisson, rate: 0.5/s}}
  - {kind: read, name: serving, read_size: 16MiB, arrival: {kind: poisson, rate: 5/s}}

operations:
  - {kind: machine-add, at: 1m, target: {machine: "*/m5", role: pangu.chunkserver}}

expect:
  - pangu.servers_joined_count == 5
  - pangu.used_spread_ratio < 0.1
  - pangu.chunks_lost == 0
  - pangu.wrong_bytes_count == 0
  - pangu.operations_failed_count == 0
