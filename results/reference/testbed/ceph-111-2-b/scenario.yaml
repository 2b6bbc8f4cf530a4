extends: ceph-16
name: ceph-111-2-b
duration: 720s
cluster:
  racks: 6
  machines_per_rack: 1
  machine:
    disks: 1
    nic: 10Mbit/s
    disk: {capacity: 4GB, read_bandwidth: 2GB/s, write_bandwidth: 2GB/s, seek: 20us, sync_latency: 0s, half_duplex: false}
  clients: {machines: 1, nic: 10Gbit/s}
pangu:
  redundancy: rs-2-2
  dataset: {bytes: 267264KiB, file_size: 1024KiB}
  repair: {per_server: 1, delay: 30s}
  placement: {kind: crush, map: groups.csv, balancer: false}
load:
- {kind: write, clients: 8, file_size: 1024KiB, overwrite_after: 32}
faults:
- kind: process-kill
  at: 40s
  target: {machine: r5/m0, role: pangu.chunkserver}
