# yaml-language-server: $schema=../feitian.schema.json
extends: ceph
name: one-big-host
question: How much data fits on three hosts of 20 TB and one of 60 TB, with three replicas?
description: >-
  The raw 120 TB suggest 40 TB. The calculation is in docs/how-to/worked-answers.md.
duration: 1m
cluster:
  racks: 4
  machines_per_rack: 1
  machine: {disks: 10, disk: hdd-2tb}
  machines:
    - {name: small, racks: 3}
    - {name: big, racks: 1, machine: {disk: {capacity: 6TB}}}
pangu:
  model: batched
  dataset: {bytes: 10TB}
show: [pangu.used_max_disk_ratio]
expect:
  # A capacity of 22.5 to 30 TB.
  - pangu.used_max_disk_ratio <= 44.4%
  - pangu.used_max_disk_ratio >= 33.3%
