# yaml-language-server: $schema=../feitian.schema.json
name: master-restart
question: The only master is killed under load and restarted. Is anything that was acknowledged lost, and how long do clients pause?
seed: 7
duration: 10m

cluster:
  racks: 4
  machines_per_rack: 5
  machine: {cores: 24, memory: 96GiB, disks: 4, disk: hdd-2tb, nic: 10Gbit/s}
  network: {kind: tree, oversubscription: 4}

pangu:
  masters: 1
  replicas: 3
  dataset: {bytes: 200GB, file_size: 256MiB}

load:
  - {kind: write, name: ingest, file_size: 64MiB, clients: 8, think: {kind: exponential, mean: 500ms}}
  - {kind: append, name: log, record_size: 1MiB, clients: 4, think: {kind: exponential, mean: 500ms}}
  - {kind: read, name: serving, read_size: 16MiB, arrival: {kind: poisson, rate: 5/s}}

faults:
  - {kind: process-kill, at: 3m, restart_after: 20s, target: {role: pangu.master}}
  - {kind: machine-crash, at: 6m, duration: 45s, target: {role: pangu.master}}

expect:
  - pangu.acknowledged_lost_count == 0
  - pangu.wrong_bytes_count == 0
  - pangu.longest_pause_s < 2m
