name: unequal-code
duration: 1d
cluster:
  racks: 8
  machines_per_rack: 3
  machine: {disks: 4, disk: {preset: hdd-2tb, capacity: 2TB}, nic: 10Gbit/s}
  machines: [{name: old, racks: 6}, {name: new, racks: 2, machine: {disk: {capacity: 4TB}}}]
pangu: {model: batched, placement: pangu, dataset: {fill: 60%}, redundancy: rs-4-2, coding: {on_write: true}}
