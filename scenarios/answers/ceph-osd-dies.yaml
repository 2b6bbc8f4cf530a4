# yaml-language-server: $schema=../feitian.schema.json
extends: ceph
name: ceph-osd-dies
question: How long do writes block when one of three OSDs dies without notice?
description: >-
  Every write needs all three OSDs until the dead one is marked down. The calculation is in docs/how-to/worked-
  answers.md.
duration: 60s
cluster: {racks: 3, machines_per_rack: 1, machine: {disks: 1}, clients: {machines: 1}}
load:
  - {kind: online, clients: 16, processes: 1, think: 50ms, mix: {write: 1, write_size: 4KiB}, stop: 45s}
faults:
  - {kind: machine-crash, at: 8s, duration: 10m, target: {machine: r2/m0}}
show: [pangu.longest_pause_s]
expect:
  - pangu.longest_pause_s >= 20s
  - pangu.longest_pause_s <= 26s
