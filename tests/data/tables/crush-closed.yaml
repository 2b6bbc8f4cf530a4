name: crush-closed
duration: 1d
cluster:
  racks: 9
  machines_per_rack: 2
  machine: {disks: 2, disk: {preset: hdd-2tb, capacity: 8TB}, nic: 10Gbit/s}
pangu: {model: batched, placement: crush, dataset: {fill: 45%}}
load:
  - {kind: read, name: c, read_size: 1MiB, clients: 3}
