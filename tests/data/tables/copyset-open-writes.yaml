name: copyset-open-writes
duration: 1d
cluster:
  racks: 4
  machines_per_rack: 3
  machine: {disks: 8, disk: {preset: hdd-2tb, capacity: 8TB}, nic: 10Gbit/s}
pangu: {model: batched, placement: copyset, dataset: {fill: 30%}}
load:
  - {kind: write, name: w, file_size: 8MiB, arrival: {kind: poisson, rate: 19/s}}
