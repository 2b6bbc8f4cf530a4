name: two-choices-open
duration: 1d
cluster:
  racks: 6
  machines_per_rack: 2
  machine: {disks: 4, disk: {preset: hdd-2tb, capacity: 4TB}, nic: 10Gbit/s}
  network: {kind: tree, oversubscription: 8}
pangu: {model: batched, placement: two-choices, dataset: {fill: 45%}}
load:
  - {kind: read, name: r, read_size: 256KiB, arrival: {kind: poisson, rate: 384/s}}
