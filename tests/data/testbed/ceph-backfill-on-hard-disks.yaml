# Measured on Ceph 16.2.15 with BlueStore on the testbed's hard disks, and with this map of groups: the copies lasted
# 146 s, and before the kill the median write took 47 ms and the median read 16 ms. An earlier run, whose map was not
# kept, gave 153 s and 54 ms.
extends: ceph-16
name: ceph-backfill-on-hard-disks
duration: 255s
cluster:
  racks: 5
  machines_per_rack: 1
  machine:
    disks: 1
    nic: 10Gbit/s
    disk: {capacity: 8GiB, seek: 12.7ms, sync_latency: 0s, constant_time: true, queue_gain: 1}
  clients: {machines: 1, nic: 10Gbit/s}
pangu:
  dataset: {bytes: 256000KiB, file_size: 128KiB}
  repair: {per_server: 1, delay: 30s}
  placement: {kind: crush, map: ceph-backfill-on-hard-disks.csv, balancer: false}
faults:
  - {kind: process-kill, at: 40s, target: {machine: r4/m0, role: pangu.chunkserver}}
load:
  - {kind: read, arrival: {kind: poisson, rate: 8/s}}
  - {kind: write, file_size: 128KiB, arrival: {kind: poisson, rate: 1.5/s}}
