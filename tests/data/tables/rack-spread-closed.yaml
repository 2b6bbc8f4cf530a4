name: rack-spread-closed
duration: 1d
cluster:
  racks: 9
  machines_per_rack: 5
  machine: {disks: 4, disk: {preset: hdd-2tb, capacity: 8TB}, nic: 25Gbit/s}
pangu: {model: batched, placement: rack-spread, dataset: {fill: 45%}}
load:
  - {kind: read, name: c, read_size: 256KiB, clients: 18}
