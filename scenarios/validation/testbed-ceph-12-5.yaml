# yaml-language-server: $schema=../feitian.schema.json
extends: ceph-16
name: testbed-ceph-12-5
duration: 640s
cluster:
  racks: 6
  machines_per_rack: 1
  machine:
    disks: 2
    nic: 5Mbit/s
    disk: {capacity: 4GB, read_bandwidth: 2GB/s, write_bandwidth: 2GB/s, seek: 20us, sync_latency: 0s, half_duplex: false}
  clients: {machines: 1, nic: 10Gbit/s}
pangu:
  redundancy: replicas-2
  dataset: {bytes: 755712KiB, file_size: 1536KiB}
  repair: {per_server: 2, delay: 30s}
  placement: {kind: crush, groups: 128, balancer: false}
load:
- {kind: write, clients: 8, file_size: 1536KiB, overwrite_after: 32}
faults:
- kind: machine-crash
  at: 40s
  duration: 1d
  target: {machine: r5/m0}
question: How do 6 servers of ceph version 16.2.15 on slow links recover from a crash?
runs: 10
validation:
  source: ceph version 16.2.15 on this project's testbed, recorded in testbed-ceph-12-5.csv
  quick: false
  quantities:
  - quantity: time to the start of repair
    class: recorded
    recording: {file: testbed-ceph-12-5.csv, quantity: repair-start}
    tolerance: 25%
    source: ceph version 16.2.15
  - quantity: repair rate
    class: recorded
    recording: {file: testbed-ceph-12-5.csv, quantity: repair-rate}
    tolerance: 25%
    source: ceph version 16.2.15
    known_gap:
      simulated: 825kB/s
      reason: "The rate depends on the map and on the order of the backfills, and the real ones were not recorded. No other cause was found."
  - quantity: client throughput before the event
    class: recorded
    recording: {file: testbed-ceph-12-5.csv, quantity: clients-before}
    tolerance: 25%
    source: ceph version 16.2.15
    known_gap:
      simulated: 1034kB/s
      reason: "the cause was not found"
  - quantity: client throughput during repair
    class: recorded
    recording: {file: testbed-ceph-12-5.csv, quantity: clients-during}
    tolerance: 25%
    source: ceph version 16.2.15
    known_gap:
      simulated: 779kB/s
      reason: "the cause was not found"
