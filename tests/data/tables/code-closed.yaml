name: code-closed
duration: 1d
cluster:
  racks: 10
  machines_per_rack: 3
  machine: {disks: 12, disk: {preset: hdd-2tb, capacity: 2TB}, nic: 10Gbit/s}
pangu: {model: batched, placement: available-space, dataset: {fill: 60%}, redundancy: rs-4-2, coding: {on_write: true}}
load:
  - {kind: read, name: c, read_size: 1MiB, clients: 36}
