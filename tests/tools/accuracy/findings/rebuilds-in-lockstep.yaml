# With equal seeks, the batched model's rebuilds all read and then all wrote, so the repair took 69 % too long.
name: copies
seed: 155
duration: 15m
sample_every: 15s
cluster:
  racks: 6
  machines_per_rack: 1
  machine:
    disks: 1
    disk:
      capacity: 16000MiB
      read_bandwidth: 2Gbit/s
      write_bandwidth: 2Gbit/s
      seek: 12200us
      cache: 256MiB
      sync_latency: 4200us
      watts: [5.0, 6.9]
    nic: 10000Mbit/s
  clients: {machines: 8}
  network: {kind: tree, uplink: 1000Mbit/s}
pangu:
  redundancy: rs-4-2
  coding: {on_write: true, stripe_unit: 1MiB, core_rate: 500MB/s}
  repair: {per_server: 4}
  chunk_size: 64MiB
  heartbeat: {timeout: 30s}
  dataset: {bytes: 26112MiB, file_size: 768MiB}
  first_leader: {rack: r1}
faults:
- kind: disk-fail
  at: 20s
  target: {disk: r5/m0/d0}
  replace_after: 1m
- kind: machine-crash
  duration: 5s
  target: {machine: r2/m0}
  at: 65.259s
