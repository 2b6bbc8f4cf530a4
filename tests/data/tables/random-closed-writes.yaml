name: random-closed-writes
duration: 1d
cluster:
  racks: 4
  machines_per_rack: 8
  machine: {disks: 4, disk: {preset: hdd-2tb, capacity: 16TB}, nic: 10Gbit/s}
pangu: {model: batched, placement: random, dataset: {fill: 30%}}
load:
  - {kind: write, name: w, file_size: 8MiB, clients: 16}
