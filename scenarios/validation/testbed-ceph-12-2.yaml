# yaml-language-server: $schema=../feitian.schema.json
extends: ceph-16
name: testbed-ceph-12-2
duration: 530s
cluster:
  racks: 5
  machines_per_rack: 1
  machine:
    disks: 2
    nic: 5Mbit/s
    disk: {capacity: 4GB, read_bandwidth: 2GB/s, write_bandwidth: 2GB/s, seek: 20us, sync_latency: 0s, half_duplex: false}
  clients: {machines: 1, nic: 10Gbit/s}
pangu:
  redundancy: replicas-2
  dataset: {bytes: 229632KiB, file_size: 768KiB}
  repair: {per_server: 8, delay: 30s}
  placement: {kind: crush, groups: 128, balancer: false}
load:
- {kind: write, clients: 8, file_size: 768KiB, overwrite_after: 32}
operations:
- kind: machine-add
  at: 40s
  target: {machine: r4/m0}
question: How do 5 servers of ceph version 16.2.15 on slow links recover from a join?
runs: 3
validation:
  source: ceph version 16.2.15 on this project's testbed, recorded in testbed-ceph-12-2.csv
  quick: false
  quantities:
  - quantity: time to the start of repair
    class: recorded
    recording: {file: testbed-ceph-12-2.csv, quantity: repair-start}
    tolerance: {absolute: 3s}
    source: ceph version 16.2.15
    known_gap:
      simulated: 0s
      reason: >-
        On growth, CRUSH also moves some groups between two disks of one host, and these copies use no link. The real map was not
        recorded, so it is open whether it had no such group, or peering over the slow links delayed them.
  - quantity: repair rate
    class: recorded
    recording: {file: testbed-ceph-12-2.csv, quantity: repair-rate}
    tolerance: 25%
    source: ceph version 16.2.15
  - quantity: client throughput before the event
    class: recorded
    recording: {file: testbed-ceph-12-2.csv, quantity: clients-before}
    tolerance: 25%
    source: ceph version 16.2.15
  - quantity: client throughput during repair
    class: recorded
    recording: {file: testbed-ceph-12-2.csv, quantity: clients-during}
    tolerance: 25%
    source: ceph version 16.2.15
