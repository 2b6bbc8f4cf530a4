extends: ceph-16
name: ceph-111-0-b
duration: 720s
cluster:
  racks: 5
  machines_per_rack: 1
  machine:
    disks: 1
    nic: 8Mbit/s
    disk: {capacity: 4GB, read_bandwidth: 2GB/s, write_bandwidth: 2GB/s, seek: 20us, sync_latency: 0s, half_duplex: false}
  clients: {machines: 1, nic: 10Gbit/s}
  machines:
  - {name: small, racks: 3}
  - name: large
    machine:
      disk: {capacity: 8GB}
pangu:
  redundancy: replicas-3
  dataset: {bytes: 183296KiB, file_size: 512KiB}
  repair: {per_server: 3, delay: 30s}
  placement: {kind: crush, map: groups.csv, balancer: false}
load:
- kind: read
  arrival: {kind: poisson, rate: 1.36/s}
operations:
- kind: machine-drain
  at: 40s
  target: {machine: r4/m0}
