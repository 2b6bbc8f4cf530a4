# yaml-language-server: $schema=./feitian.schema.json
name: disk-failures
question: Disks fail at a yearly rate of their own for a quarter. Is anything lost, and how long do repairs take?
seed: 42
duration: 90d

cluster:
  racks: 5
  machines_per_rack: 4
  machine: {cores: 24, memory: 96GiB, disks: 12, disk: hdd-2tb, nic: 10Gbit/s}
  network: {kind: tree, oversubscription: 4}

pangu:
  replicas: 3
  placement: pangu
  dataset: {bytes: 2TB, file_size: 1GiB}

faults:
  # The rate of each disk; an empty disk takes the place of a failed one after a day.
  - {kind: disk-fail, rate: 20%/year, replace_after: 1d, target: {role: pangu.chunkserver, mode: all}}

expect:
  - pangu.chunks_lost == 0
