# yaml-language-server: $schema=../feitian.schema.json
extends: ceph
name: testbed-ceph-18-ssd-log
duration: 260s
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
  dataset: {bytes: 5734400KiB, file_size: 4096KiB}
  repair: {per_server: 1, delay: 30s}
  placement: {kind: crush, map: testbed-ceph-18-ssd-log-groups.csv, balancer: false}
  commit_seeks: 0
load:
- kind: read
  arrival: {kind: poisson, rate: 28/s}
  read_size: 64KiB
faults:
- kind: process-kill
  at: 40s
  target: {machine: r6/m0, role: pangu.chunkserver}
question: How do 8 servers of ceph version 18.2.7 with mClock on hard disks recover from a kill beside small reads, with their logs on SSDs?
# The seed decides the order of the backfills.
runs: 5
validation:
  source: ceph version 18.2.7 on this project's testbed, recorded once on a busy computer in testbed-ceph-18-ssd-log.csv
  quick: false
  quantities:
  - quantity: time to the start of repair
    class: recorded
    recording: {file: testbed-ceph-18-ssd-log.csv, quantity: repair-start}
    tolerance: 25%
    source: ceph version 18.2.7
  - quantity: time until 99 % is repaired
    class: recorded
    recording: {file: testbed-ceph-18-ssd-log.csv, quantity: repair-time}
    tolerance: 25%
    source: ceph version 18.2.7
  - quantity: median latency during repair
    class: recorded
    recording: {file: testbed-ceph-18-ssd-log-latencies.csv, quantity: p50-during}
    metric: pangu.repair_read_latency_s.p50
    tolerance: 25%
    source: ceph version 18.2.7
  - quantity: p99 latency during repair
    class: recorded
    recording: {file: testbed-ceph-18-ssd-log-latencies.csv, quantity: p99-during}
    metric: pangu.repair_read_latency_s.p99
    tolerance: 25%
    source: ceph version 18.2.7
    known_gap:
      simulated: 949ms
      reason: >-
        The cause is not known. The experiment ran once, and the order of the backfills changes which disks are busy
        together.
