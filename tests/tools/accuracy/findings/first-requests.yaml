# The batched model left out the lookup of the master, which delays the requests at the start of a load.
name: loads
duration: 90s
cluster:
  racks: 4
  machines_per_rack: 2
  machine: {cores: 32, memory: 128GiB, disks: 2, disk: ssd-1tb}
  clients: {machines: 2}
pangu:
  dataset: {bytes: 256MiB, file_size: 16MiB}
load:
- {kind: read, name: users, start: 30s, read_size: 64KiB, think: 1333ms, ramp: 0s, clients: 4}
seed: 897
