# yaml-language-server: $schema=../feitian.schema.json
name: master-failover
question: Each of the three masters is lost in turn, the active one by crash, kill and isolation. Is anything that was acknowledged lost, and how long do clients pause?
description: >-
  The masters hold one replicated log; Nuwa elects the active one. It is killed after 1 min, its successor's machine
  crashes after 3 min, the one that then serves is cut off alone after 5 min and believes for a while that it still
  leads: it acknowledges no request. A master that is not active is killed after 7 min.
seed: 7
duration: 9m

cluster:
  racks: 4
  machines_per_rack: 5
  machine: {cores: 24, memory: 96GiB, disks: 4, disk: hdd-2tb, nic: 10Gbit/s}
  network: {kind: tree, oversubscription: 4}

pangu:
  masters: 3
  replicas: 3
  dataset: {bytes: 200GB, file_size: 256MiB}

load:
  - {kind: write, name: ingest, file_size: 64MiB, clients: 8, think: {kind: exponential, mean: 500ms}}
  - {kind: append, name: log, record_size: 1MiB, clients: 4, think: {kind: exponential, mean: 500ms}}
  - {kind: read, name: serving, read_size: 16MiB, arrival: {kind: poisson, rate: 5/s}}

faults:
  - {kind: process-kill, name: active-killed, at: 1m, restart_after: 20s, target: {leader: pangu.master}}
  - {kind: machine-crash, name: active-crashed, at: 3m, duration: 45s, target: {leader: pangu.master}}
  - {kind: network-partition, name: active-isolated, at: 5m, duration: 30s, split: one, target: {leader: pangu.master}}
  - {kind: process-kill, name: one-killed, at: 7m, restart_after: 20s, target: {role: pangu.master, mode: one}}

expect:
  - pangu.acknowledged_lost_count == 0
  - pangu.wrong_bytes_count == 0
  - pangu.longest_pause_s < 10s
