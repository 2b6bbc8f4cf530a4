name: cluster
duration: 24h

cluster:
  racks: 8
  machines_per_rack: 3
  machine:
    disks: 4
    disk:
      capacity: 16TB
    nic: 10Gbit/s

pangu:
  model: batched
  replicas: 3
  dataset:
    bytes: 300TB
  request_budget: 100000

load:
  - kind: read
    name: readers
    clients: 48
    read_size: 64MiB
