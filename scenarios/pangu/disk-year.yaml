# yaml-language-server: $schema=../feitian.schema.json
name: disk-year
question: A year of real disk failures on a hundred machines. Is every failure accounted for, and is anything lost?
description: >-
  Failures are the rows of 2019 of the disk failures of Alpine, the file system of ORNL's Summit (doi
  10.13139/OLCF/2441482). The simulated cluster is a cut of that machine: the racks, enclosures and slots with the
  lowest numbers, so that the failures per disk and year stay those of the trace; rows outside the cut are counted as
  dropped. Repairs run in the batched model.
seed: 42
duration: 52week

cluster:
  racks: 10
  machines_per_rack: 10
  machine: {cores: 24, memory: 96GiB, disks: 12, disk: hdd-2tb, nic: 10Gbit/s}
  network: {kind: tree, oversubscription: 4}

pangu:
  model: batched
  replicas: 3
  dataset: {bytes: 20TB, file_size: 1GiB}

faults:
  - kind: disk-fail
    trace: {file: hpc_disk_failures/alpine_2019-2020.csv.gz, format: hpc-alpine, length: 52week, fit: cut}
    replace_after: 7d

expect:
  - faults.trace_unaccounted_count == 0
  - pangu.replicas_unaccounted_count == 0
  - pangu.chunks_lost == 0
