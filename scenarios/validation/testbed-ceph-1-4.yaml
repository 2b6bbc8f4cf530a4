# yaml-language-server: $schema=../feitian.schema.json
extends: ceph
name: testbed-ceph-1-4
duration: 530s
cluster:
  racks: 6
  machines_per_rack: 1
  machine:
    disks: 2
    nic: 12Mbit/s
    disk: {capacity: 4GB, read_bandwidth: 2GB/s, write_bandwidth: 2GB/s, seek: 20us, sync_latency: 0s, half_duplex: false}
  clients: {machines: 1, nic: 10Gbit/s}
pangu:
  redundancy: replicas-3
  dataset: {bytes: 440832KiB, file_size: 1536KiB}
  repair: {per_server: 2, delay: 30s}
  placement: {kind: crush, groups: 128, balancer: false}
load:
- {kind: write, clients: 8, file_size: 1536KiB, overwrite_after: 32}
operations:
- kind: machine-add
  at: 40s
  target: {machine: r5/m0}
question: How do 6 servers of ceph version 16.2.15 on slow links recover from a join?
runs: 3
validation:
  source: ceph version 16.2.15 on this project's testbed, recorded in testbed-ceph-1-4.csv
  quick: false
  quantities:
  - quantity: time to the start of repair
    class: recorded
    recording: {file: testbed-ceph-1-4.csv, quantity: repair-start}
    tolerance: {absolute: 3s}
    source: ceph version 16.2.15
    known_gap:
      simulated: 2.67s
      reason: "this recording includes the start of the OSD's process, and Ceph reports progress a few seconds late"
  - quantity: repair rate
    class: recorded
    recording: {file: testbed-ceph-1-4.csv, quantity: repair-rate}
    tolerance: 25%
    source: ceph version 16.2.15
    known_gap:
      simulated: 593kB/s
      reason: "probably because the eight clients of this recording shared their connections, and left more of the links to repair"
  - quantity: client throughput before the event
    class: recorded
    recording: {file: testbed-ceph-1-4.csv, quantity: clients-before}
    tolerance: 25%
    source: ceph version 16.2.15
  - quantity: client throughput during repair
    class: recorded
    recording: {file: testbed-ceph-1-4.csv, quantity: clients-during}
    tolerance: 25%
    source: ceph version 16.2.15
