extends: ceph-16
name: ceph-327-0-b
duration: 720s
cluster:
  racks: 6
  machines_per_rack: 1
  machine:
    disks: 1
    nic: 10000Mbit/s
    disk: {capacity: 8GiB, read_bandwidth: 30MB/s, write_bandwidth: 30MB/s, seek: 63.5ms, sync_latency: 0s, half_duplex: true, 
        constant_time: true, queue_gain: 1}
  clients: {machines: 1, nic: 10Gbit/s}
  machines:
  - {name: small, racks: 4}
  - name: large
    machine:
      disk: {capacity: 16GiB}
pangu:
  redundancy: replicas-3
  dataset: {bytes: 3854336KiB, file_size: 4096KiB}
  repair: {per_server: 4, delay: 30s, dispatch_cost: 500ms}
  placement: {kind: crush, map: groups.csv, balancer: false}
load:
- kind: read
  arrival: {kind: poisson, rate: 13.89/s}
  read_size: 64KiB
faults:
- kind: process-kill
  at: 40s
  target: {machine: r3/m0, role: pangu.chunkserver}
