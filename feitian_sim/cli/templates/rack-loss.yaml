# yaml-language-server: $schema=./feitian.schema.json
name: rack-loss
question: Which placement brings the chunks of a lost rack back sooner? Try placement random, hdfs or copyset.
seed: 42
runs: 3               # replications: each draws from its own substream of the seed
duration: 6m
warmup: 30s           # left out of statistics

cluster:
  racks: 10
  machines_per_rack: 10
  machine: {cores: 24, memory: 96GiB, disks: 4, disk: hdd-2tb, nic: 10Gbit/s}
  network: {kind: tree, oversubscription: 4}

pangu:
  page_cache: 0B  # every read goes to a disk; state the cache of one server, scaled down with the dataset
  replicas: 3
  placement: rack-spread
  heartbeat: {every: 3s, timeout: 1m}
  dataset: {bytes: 2TB, file_size: 1GiB}

load:
  - {kind: write, name: ingest, file_size: 256MiB, arrival: {kind: poisson, rate: 1/s}}
  - {kind: read, name: analysts, clients: 8, think: 1s, read_size: 64MiB, popularity: zipf}

faults:
  - {kind: rack-power-loss, at: 2m, target: {rack: r3}}       # no duration: power never returns

expect:
  - pangu.chunks_lost == 0
