name: unequal-hdfs-open
duration: 1d
cluster:
  racks: 5
  machines_per_rack: 2
  machine: {disks: 2, disk: {preset: ssd-1tb, capacity: 2TB}, nic: 25Gbit/s}
  network: {kind: tree, oversubscription: 8}
  machines: [{name: old, racks: 3}, {name: new, racks: 2, machine: {disk: {capacity: 4TB}}}]
pangu: {model: batched, placement: hdfs, dataset: {fill: 30%}}
load:
  - {kind: read, name: r, read_size: 256KiB, arrival: {kind: poisson, rate: 160/s}}
