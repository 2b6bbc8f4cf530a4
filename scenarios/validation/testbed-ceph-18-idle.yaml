# yaml-language-server: $schema=../feitian.schema.json
extends: ceph
name: testbed-ceph-18-idle
duration: 230s
cluster:
  racks: 8
  machines_per_rack: 1
  machine:
    disks: 1
    nic: 10000Mbit/s
    disk: {capacity: 8GiB, read_bandwidth: 30MB/s, write_bandwidth: 30MB/s, seek: 63.5ms, sync_latency: 0s, half_duplex: true,
        constant_time: true, queue_gain: 1}
  clients: {machines: 1, nic: 10Gbit/s}
pangu:
  redundancy: replicas-3
  dataset: {bytes: 4915200KiB, file_size: 4096KiB}
  repair: {per_server: 1, delay: 30s}
  placement: {kind: crush, map: testbed-ceph-18-idle-groups.csv, balancer: false}
faults:
- kind: process-kill
  at: 40s
  target: {machine: r2/m0, role: pangu.chunkserver}
question: How do 8 servers of ceph version 18.2.7 with mClock on hard disks recover from a kill?
# The seed decides the order of the backfills.
runs: 5
validation:
  source: ceph version 18.2.7 on this project's testbed, recorded once on a busy computer in testbed-ceph-18-idle.csv
  quick: false
  quantities:
  - quantity: time to the start of repair
    class: recorded
    recording: {file: testbed-ceph-18-idle.csv, quantity: repair-start}
    tolerance: 25%
    source: ceph version 18.2.7
  - quantity: time until 99 % is repaired
    class: recorded
    recording: {file: testbed-ceph-18-idle.csv, quantity: repair-time}
    tolerance: 25%
    source: ceph version 18.2.7
