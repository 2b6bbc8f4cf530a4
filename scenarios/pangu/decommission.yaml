# yaml-language-server: $schema=../feitian.schema.json
name: decommission
question: A rack is decommissioned and two more machines are drained under load, and a machine crashes meanwhile. Is anything endangered?
description: >-
  The four machines of rack r5 are decommissioned: each is switched off when every chunk that it held is whole
  elsewhere. Two machines of r1 are drained for maintenance and stay on, empty. In the middle of it a machine of r3
  crashes for good, so that repair and drain want the same disks; repair goes first.
seed: 42
duration: 30m

cluster:
  racks: 6
  machines_per_rack: 4
  machine: {cores: 24, memory: 96GiB, disks: 4, disk: {capacity: 100GB}, nic: 10Gbit/s}
  network: {kind: tree, oversubscription: 4}

pangu:
  replicas: 3
  placement: pangu
  heartbeat: {timeout: 1m}
  dataset: {bytes: 400GB, file_size: 256MiB}

load:
  - {kind: write, name: ingest, file_size: 64MiB, arrival: {kind: poisson, rate: 0.5/s}}
  - {kind: append, name: log, record_size: 1MiB, clients: 2, think: {kind: exponential, mean: 1s}}
  - {kind: read, name: serving, read_size: 16MiB, arrival: {kind: poisson, rate: 5/s}}

faults:
  - {kind: machine-crash, at: 6m, target: {machine: r3/m2}}

operations:
  - {kind: machine-decommission, at: 5m, target: {rack: r5}}
  - {kind: machine-drain, at: 5m, target: {machine: [r1/m2, r1/m3]}}

expect:
  - pangu.drained_count == 6
  - pangu.drains_unfinished_count == 0
  - pangu.drains_blocked_count == 0
  - pangu.chunks_lost == 0
  - pangu.chunks_unavailable_max_count == 0
  - pangu.acknowledged_lost_count == 0
  - pangu.wrong_bytes_count == 0
