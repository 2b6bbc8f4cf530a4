# Reads of 8 MiB take a quarter of each disk, and over half of it in a burst at 92 s. Copies that started then took 700 s each.
name: copies-start-in-a-burst
seed: 747
duration: 1454s
sample_every: 36s
cluster:
  racks: 5
  machines_per_rack: 1
  machine: {disks: 1, disk: hdd-80gb-5400rpm, nic: 10Gbit/s}
  clients: {machines: 4}
  sharing: {classes: false, disk_quantum: 16MiB}
pangu:
  model: batched
  dataset: {bytes: 12096MiB, file_size: 64MiB}
  heartbeat: {timeout: 10s}
  repair: {per_server: 4, rate: 10GB/s, dispatch_cost: 0ms, delay: 38s, delays_last_copy: true}
load:
  - {kind: read, name: small, read_size: 4KiB, start: 25s, limit: 1000, clients: 1, think: 272002us}
  - {kind: read, name: large, read_size: 8MiB, start: 25s, limit: 1000, arrival: {kind: poisson, rate: 3.451/s}}
faults:
  - {kind: disk-fail, at: 5s, target: {disk: r4/m0/d0}}
