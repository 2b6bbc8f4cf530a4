# yaml-language-server: $schema=../feitian.schema.json
extends: hdfs
name: testbed-hdfs-12-3
duration: 600s
cluster:
  racks: 1
  machines_per_rack: 6
  machine:
    disks: 1
    nic: 12Mbit/s
    disk: {capacity: 4GB, read_bandwidth: 2GB/s, write_bandwidth: 2GB/s, seek: 20us, sync_latency: 0s, half_duplex: false}
  clients: {machines: 1, nic: 10Gbit/s}
pangu:
  redundancy: replicas-3
  dataset: {bytes: 128000KiB, file_size: 128KiB}
  repair: {per_server: 2}
  heartbeat: {timeout: 40s}
faults:
- kind: process-kill
  at: 40s
  target: {machine: r0/m5, role: pangu.chunkserver}
question: How do 6 servers of HDFS 2.7.3 on slow links recover from a kill?
runs: 3
validation:
  source: HDFS 2.7.3 on this project's testbed, recorded in testbed-hdfs-12-3.csv
  quick: false
  quantities:
  - quantity: time to the start of repair
    class: recorded
    recording: {file: testbed-hdfs-12-3.csv, quantity: repair-start}
    tolerance: 25%
    source: HDFS 2.7.3
  - quantity: repair rate
    class: recorded
    recording: {file: testbed-hdfs-12-3.csv, quantity: repair-rate}
    tolerance: 25%
    source: HDFS 2.7.3
    known_gap:
      simulated: 435kB/s
      reason: "one block of 490 came 222 s after the others, probably because its copy had failed during the set-up"
