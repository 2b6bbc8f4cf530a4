extends: hdfs
name: hdfs-111-0-b
duration: 720s
cluster:
  racks: 3
  machines_per_rack: 2
  machine:
    disks: 1
    nic: 5Mbit/s
    disk: {capacity: 4GB, read_bandwidth: 2GB/s, write_bandwidth: 2GB/s, seek: 20us, sync_latency: 0s, half_duplex: false}
  clients: {machines: 1, nic: 10Gbit/s}
  network: {kind: tree, uplink: 3Mbit/s}
pangu:
  redundancy: replicas-3
  dataset: {bytes: 75520KiB, file_size: 256KiB}
  repair: {per_server: 4}
  heartbeat: {timeout: 40s}
load:
- {kind: read, clients: 8}
faults:
- kind: process-kill
  at: 40s
  target: {machine: r2/m1, role: pangu.chunkserver}
