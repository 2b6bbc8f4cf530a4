# yaml-language-server: $schema=../feitian.schema.json
extends: ceph-16
name: testbed-ceph-12-6
duration: 300s
cluster:
  racks: 7
  machines_per_rack: 1
  machine:
    disks: 2
    nic: 12Mbit/s
    disk: {capacity: 4GB, read_bandwidth: 2GB/s, write_bandwidth: 2GB/s, seek: 20us, sync_latency: 0s, half_duplex: false}
  clients: {machines: 1, nic: 10Gbit/s}
pangu:
  redundancy: replicas-3
  dataset: {bytes: 513024KiB, file_size: 768KiB}
  repair: {per_server: 2, delay: 30s}
  placement: {kind: crush, groups: 128, balancer: false}
operations:
- kind: machine-add
  at: 40s
  target: {machine: r6/m0}
question: How do 7 servers of ceph version 16.2.15 on slow links recover from a join?
runs: 3
validation:
  source: ceph version 16.2.15 on this project's testbed, recorded in testbed-ceph-12-6.csv
  quick: false
  quantities:
  - quantity: time to the start of repair
    class: recorded
    recording: {file: testbed-ceph-12-6.csv, quantity: repair-start}
    tolerance: {absolute: 3s}
    source: ceph version 16.2.15
  - quantity: repair rate
    class: recorded
    recording: {file: testbed-ceph-12-6.csv, quantity: repair-rate}
    tolerance: 25%
    source: ceph version 16.2.15
