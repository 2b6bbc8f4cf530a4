# yaml-language-server: $schema=./feitian.schema.json
name: quickstart
question: A rack loses power while clients write and read. How long are chunks at risk, and what do the clients feel?
seed: 42
duration: 30m

cluster:
  racks: 5
  machines_per_rack: 8
  machine: {cores: 24, memory: 96GiB, disks: 4, disk: hdd-2tb, nic: 10Gbit/s}
  network: {kind: tree, oversubscription: 4}

pangu:
  replicas: 3
  placement: pangu
  # A minute instead of the production default of 15, so that detection and repair fit into half an hour.
  heartbeat: {timeout: 1m}
  dataset: {bytes: 160GB, file_size: 256MiB}

load:
  - {kind: write, name: ingest, file_size: 128MiB, arrival: {kind: poisson, rate: 1/s}}
  - {kind: read, name: serving, read_size: 64MiB, arrival: {kind: poisson, rate: 3/s}, popularity: {kind: zipf, exponent: 0.9}}

faults:
  - {kind: rack-power-loss, at: 5m, duration: 20m, target: {rack: r3}}

expect:
  - pangu.time_at_risk_s < 20m
  - pangu.chunks_lost == 0
  - pangu.wrong_bytes_count == 0
