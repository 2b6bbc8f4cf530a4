# The first master of ODPS replaced its own registration in Nuwa, which failed a call in flight.
name: loads
duration: 30s
cluster:
  racks: 4
  machines_per_rack: 2
  machine: {cores: 32, memory: 128GiB, disks: 2, disk: ssd-1tb}
  clients: {machines: 2}
pangu:
  dataset: {bytes: 256MiB, file_size: 16MiB}
fuxi: {}
odps:
  tables:
  - {name: t, rows: 100000, columns: k BIGINT, files: 1}
load:
- kind: odps-queries
  name: users
  start: 0s
  queries: {sum: SELECT sum(k) FROM t}
  think: 10000ms
  ramp: 20s
  clients: 2
seed: 64
