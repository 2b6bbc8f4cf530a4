# yaml-language-server: $schema=../feitian.schema.json
extends: ceph
name: ceph-write-iops
question: How many random writes a second does Ceph do on three disks that do 556 each?
description: >-
  The pool has three replicas, and the writes have 16 KiB. The calculation is in docs/how-to/worked-answers.md.
duration: 20s
cluster:
  racks: 3
  machines_per_rack: 1
  machine: {disks: 1, disk: {seek: 2.728ms}}   # fitted by `feitian import fio`
  clients: {machines: 1}
load:
  - {kind: online, mix: {write: 1, write_size: 16KiB}, block_size: 16KiB, processes: 1, clients: 16}
show: [pangu.goodput_per_s]
expect:
  - pangu.goodput_per_s >= 417
  - pangu.goodput_per_s <= 556
