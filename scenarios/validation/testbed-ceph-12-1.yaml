# yaml-language-server: $schema=../feitian.schema.json
extends: ceph-16
name: testbed-ceph-12-1
duration: 1050s
cluster:
  racks: 5
  machines_per_rack: 1
  machine:
    disks: 1
    nic: 8Mbit/s
    disk: {capacity: 4GB, read_bandwidth: 2GB/s, write_bandwidth: 2GB/s, seek: 20us, sync_latency: 0s, half_duplex: false}
  clients: {machines: 1, nic: 10Gbit/s}
pangu:
  redundancy: replicas-3
  dataset: {bytes: 341952KiB, file_size: 192KiB}
  repair: {per_server: 1, delay: 30s}
  placement: {kind: crush, groups: 32, balancer: false}
load:
- {kind: read, clients: 8}
faults:
- kind: process-kill
  at: 40s
  target: {machine: r4/m0, role: pangu.chunkserver}
question: How do 5 servers of ceph version 16.2.15 on slow links recover from a kill?
runs: 3
validation:
  source: ceph version 16.2.15 on this project's testbed, recorded in testbed-ceph-12-1.csv
  quick: false
  quantities:
  - quantity: time to the start of repair
    class: recorded
    recording: {file: testbed-ceph-12-1.csv, quantity: repair-start}
    tolerance: 25%
    source: ceph version 16.2.15
  - quantity: repair rate
    class: recorded
    recording: {file: testbed-ceph-12-1.csv, quantity: repair-rate}
    tolerance: 25%
    source: ceph version 16.2.15
  - quantity: client throughput before the event
    class: recorded
    recording: {file: testbed-ceph-12-1.csv, quantity: clients-before}
    tolerance: 25%
    source: ceph version 16.2.15
  - quantity: client throughput during repair
    class: recorded
    recording: {file: testbed-ceph-12-1.csv, quantity: clients-during}
    tolerance: 25%
    source: ceph version 16.2.15
