extends: ceph-16
name: ceph-110-2-b
duration: 720s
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
  dataset: {bytes: 163840KiB, file_size: 1024KiB}
  repair: {per_server: 4, delay: 30s}
  placement: {kind: crush, map: groups.csv, balancer: false}
load:
- kind: read
  arrival: {kind: poisson, rate: 0.62/s}
operations:
- kind: machine-add
  at: 40s
  target: {machine: r4/m0}
