# yaml-language-server: $schema=../feitian.schema.json
extends: hdfs
name: hdfs-new-racks
question: How long does the balancer take to fill new racks behind a link of 10 Gbit/s?
description: >-
  Seventy DataNodes must move 330 TB to new racks, with a limit of 500 Mbit/s on each node. The calculation is in
  docs/how-to/worked-answers.md.
duration: 6d
cluster:
  racks: 10
  machines_per_rack: 10
  machine: {disks: 12, nic: 10Gbit/s}
  machines: [{name: old, racks: 7}, {name: new, racks: 3}]   # assumed: 30 new nodes
  network: {kind: tree, core: 10Gbit/s}
pangu:
  model: batched
  max_pieces: 100000   # a coarser table, for a quicker run
  dataset: {bytes: 366.7TB}
  rebalance: {kind: threshold, threshold: 1%, bandwidth: 500Mbit/s}
operations:
  - {kind: machine-add, at: 1m, target: {machine_kind: new}}
show: [pangu.balancing_s]
expect:
  - pangu.balancing_s >= 55h
  - pangu.balancing_s <= 91h
