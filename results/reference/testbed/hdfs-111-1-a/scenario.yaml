extends: hdfs
name: hdfs-111-1-a
duration: 720s
cluster:
  racks: 1
  machines_per_rack: 5
  machine:
    disks: 1
    nic: 5Mbit/s
    disk: {capacity: 4GB, read_bandwidth: 2GB/s, write_bandwidth: 2GB/s, seek: 20us, sync_latency: 0s, half_duplex: false}
  clients: {machines: 1, nic: 10Gbit/s}
pangu:
  redundancy: replicas-3
  dataset: {bytes: 457728KiB, file_size: 768KiB}
  repair: {per_server: 4}
  heartbeat: {timeout: 40s}
load:
- kind: read
  arrival: {kind: poisson, rate: 0.94/s}
operations:
- kind: machine-drain
  at: 40s
  target: {machine: r0/m4}
