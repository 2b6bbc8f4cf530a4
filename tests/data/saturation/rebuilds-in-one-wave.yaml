# All rebuilds start together and last as long as the repair. The explicit model takes 130 and 133 s with seeds 1 and 2.
name: rebuilds-in-one-wave
duration: 300s
cluster:
  racks: 9
  machines_per_rack: 3
  machine: {disks: 4, nic: 100Mbit/s}
  network: {kind: tree, oversubscription: 1}
  clients: {machines: 8, nic: 10Gbit/s}
pangu:
  model: batched
  redundancy: rs-4-2
  chunk_size: 16MiB
  dataset: {bytes: 13824MiB, file_size: 64MiB}
  heartbeat: {timeout: 10s}
  repair: {rate: 50MB/s}
load:
- {kind: read, start: 3s, stop: 117s, read_size: 4MiB, class: online, arrival: {kind: poisson, rate: 38.74/s}}
faults:
- {kind: machine-loss, at: 2s, target: {rack: r8, mode: all}}
