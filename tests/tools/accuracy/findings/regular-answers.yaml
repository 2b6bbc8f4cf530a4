# The oracle took regular answers to a history load, such as a missing file, for failures.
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
- {kind: file-history, name: users, start: 30s, think: 667ms, clients: 2}
seed: 619
