extends: ceph-16
name: ceph-110-3-b
duration: 720s
cluster:
  racks: 6
  machines_per_rack: 1
  machine:
    disks: 1
    nic: 1000Mbit/s
    disk: {capacity: 8GiB, read_bandwidth: 150MB/s, write_bandwidth: 150MB/s, seek: 12.7ms, sync_latency: 0s, half_duplex: true, 
        constant_time: true, queue_gain: 1}
  clients: {machines: 1, nic: 10Gbit/s}
  machines:
  - {name: small, racks: 4}
  - name: large
    machine:
      disk: {capacity: 16GiB}
pangu:
  redundancy: replicas-3
  dataset: {bytes: 491520KiB, file_size: 384KiB}
  repair: {per_server: 1, delay: 30s}
  placement: {kind: crush, map: groups.csv, balancer: false}
load:
- kind: write
  arrival: {kind: poisson, rate: 3.83/s}
  file_size: 384KiB
operations:
- kind: machine-drain
  at: 40s
  target: {machine: r5/m0}
