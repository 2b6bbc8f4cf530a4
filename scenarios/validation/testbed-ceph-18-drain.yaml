# yaml-language-server: $schema=../feitian.schema.json
extends: ceph
name: testbed-ceph-18-drain
duration: 160s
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
  dataset: {bytes: 4096000KiB, file_size: 4096KiB}
  repair: {per_server: 1, delay: 30s}
  placement: {kind: crush, map: testbed-ceph-18-drain-groups.csv, balancer: false}
  commit_seeks: 0
operations:
- kind: machine-drain
  at: 40s
  target: {machine: r2/m0}
question: How do 8 servers of ceph version 18.2.7 with mClock on hard disks drain a server, with their logs on SSDs and one shard in each OSD?
# The seed decides the order of the backfills.
runs: 5
validation:
  source: ceph version 18.2.7 on this project's testbed, recorded once on a busy computer in testbed-ceph-18-drain.csv
  quick: false
  quantities:
  - quantity: time to the start of repair
    class: recorded
    recording: {file: testbed-ceph-18-drain.csv, quantity: repair-start}
    tolerance: {absolute: 3s}
    source: ceph version 18.2.7
    known_gap:
      simulated: 0s
      reason: >-
        The model starts a drain at once. Ceph first publishes a map and peers, and reports its progress a few seconds late.
  - quantity: time until 99 % is repaired
    class: recorded
    recording: {file: testbed-ceph-18-drain.csv, quantity: repair-time}
    tolerance: 25%
    source: ceph version 18.2.7
    known_gap:
      simulated: 39.4s
      reason: >-
        The limits of mClock are not modelled. It probably limits moves to 90 % of the bandwidth that it assumes, divided
        among the shards of an OSD. With five shards, the default for hard disks until 2024, the same drain took 169 s.
