extends: ceph-16
name: ceph-110-1-a
duration: 720s
cluster:
  racks: 3
  machines_per_rack: 2
  machine:
    disks: 1
    nic: 1000Mbit/s
    disk: {capacity: 8GiB, read_bandwidth: 150MB/s, write_bandwidth: 150MB/s, seek: 12.7ms, sync_latency: 0s, half_duplex: true, 
        constant_time: true, queue_gain: 1}
  clients: {machines: 1, nic: 10Gbit/s}
  network: {kind: tree, uplink: 600Mbit/s}
pangu:
  redundancy: replicas-3
  dataset: {bytes: 737536KiB, file_size: 256KiB}
  repair: {per_server: 2, delay: 30s}
  placement: {kind: crush, map: groups.csv, balancer: false}
load:
- kind: write
  arrival: {kind: poisson, rate: 2.61/s}
  file_size: 256KiB
faults:
- kind: process-kill
  at: 40s
  target: {machine: r2/m1, role: pangu.chunkserver}
