# yaml-language-server: $schema=../feitian.schema.json
extends: hdfs
name: hdfs-rereplication
question: How long does HDFS copy after losing one of ten DataNodes?
description: >-
  Each DataNode has six hard disks, a NIC of 1 Gbit/s and, we assume, 1 TB of blocks. The calculation is in
  docs/how-to/worked-answers.md.
duration: 2h
cluster: {racks: 1, machines_per_rack: 10, machine: {disks: 6, nic: 1Gbit/s}}
pangu:
  model: batched
  dataset: {bytes: 3.33TB}   # assumed: 1 TB on each node
faults:
  - {kind: machine-loss, at: 1m, target: {machine: r0/m9}}
show: [pangu.restore_after_detection_s]
expect:
  - pangu.restore_after_detection_s >= 20m
  - pangu.restore_after_detection_s <= 34m
