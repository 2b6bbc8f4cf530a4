# A client used its lease until the end, although the primary gives it up earlier because clocks drift.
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
- {kind: append, name: users, start: 30s, record_size: 4KiB, think: 1333ms, ramp: 20s, clients_per_server: 0.5}
seed: 422
