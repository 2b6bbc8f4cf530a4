extends: hdfs
name: hdfs-110-1-a
duration: 720s
cluster:
  racks: 1
  machines_per_rack: 6
  machine:
    disks: 1
    nic: 10Mbit/s
    disk: {capacity: 4GB, read_bandwidth: 2GB/s, write_bandwidth: 2GB/s, seek: 20us, sync_latency: 0s, half_duplex: false}
  clients: {machines: 1, nic: 10Gbit/s}
pangu:
  redundancy: replicas-3
  dataset: {bytes: 301056KiB, file_size: 1024KiB}
  repair: {per_server: 1}
  heartbeat: {timeout: 40s}
load:
- {kind: read, clients: 8}
faults:
- kind: process-kill
  at: 40s
  target: {machine: r0/m5, role: pangu.chunkserver}
