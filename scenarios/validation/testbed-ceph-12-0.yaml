# yaml-language-server: $schema=../feitian.schema.json
extends: ceph-16
name: testbed-ceph-12-0
duration: 400s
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
  dataset: {bytes: 755328KiB, file_size: 384KiB}
  repair: {per_server: 4, delay: 30s}
  placement: {kind: crush, groups: 64, balancer: false}
faults:
- kind: machine-crash
  at: 40s
  duration: 1d
  target: {machine: r5/m0}
question: How do 6 servers of ceph version 16.2.15 on slow links recover from a crash?
runs: 3
validation:
  source: ceph version 16.2.15 on this project's testbed, recorded in testbed-ceph-12-0.csv
  quick: false
  quantities:
  - quantity: time to the start of repair
    class: recorded
    recording: {file: testbed-ceph-12-0.csv, quantity: repair-start}
    tolerance: 25%
    source: ceph version 16.2.15
  - quantity: repair rate
    class: recorded
    recording: {file: testbed-ceph-12-0.csv, quantity: repair-rate}
    tolerance: 25%
    source: ceph version 16.2.15
    # The simulated rate is near the upper end of the tolerance. The recording was made at a load average of 18 on two cores, and
    # without Ceph's map of groups. Repeated at a load average of 4, Ceph repaired 1.52 MB/s, and the model with its map 1.64 MB/s.
