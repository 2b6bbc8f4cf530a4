extends: ceph-16
name: ceph-110-0-b
duration: 720s
cluster:
  racks: 3
  machines_per_rack: 2
  machine:
    disks: 1
    nic: 8Mbit/s
    disk: {capacity: 4GB, read_bandwidth: 2GB/s, write_bandwidth: 2GB/s, seek: 20us, sync_latency: 0s, half_duplex: false}
  clients: {machines: 1, nic: 10Gbit/s}
  network: {kind: tree, uplink: 8Mbit/s}
pangu:
  redundancy: rs-2-2
  dataset: {bytes: 89088KiB, file_size: 384KiB}
  repair: {per_server: 1, delay: 30s}
  placement: {kind: crush, map: groups.csv, balancer: false}
faults:
- kind: process-kill
  at: 40s
  target: {machine: r2/m1, role: pangu.chunkserver}
- kind: process-kill
  at: 110s
  target: {machine: r0/m0, role: pangu.chunkserver}
