name: code-idle
duration: 1d
cluster:
  racks: 8
  machines_per_rack: 5
  machine: {disks: 12, disk: {preset: hdd-2tb, capacity: 8TB}, nic: 1Gbit/s}
pangu: {model: batched, placement: pangu, dataset: {fill: 45%}, redundancy: rs-4-2, coding: {on_write: true}}
