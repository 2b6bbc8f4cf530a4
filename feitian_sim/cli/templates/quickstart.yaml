# yaml-language-server: $schema=./feitian.schema.json
# (write the schema once with: feitian schema > feitian.schema.json)
name: quickstart
question: A rack of forty machines is lost for ten minutes. How long are chunks at risk, and what do clients feel?
seed: 42
duration: 30m

cluster:
  racks: 5
  machines_per_rack: 8
  machine: {cores: 24, memory: 96GiB, disks: 4, disk: hdd-2tb, nic: 10Gbit/s}
  network: {kind: tree, oversubscription: 4}

pangu:
  replicas: 3
  chunk_size: 64MiB
  placement: pangu
  heartbeat: {every: 3s, timeout: 30s}
  dataset: {bytes: 1TB, file_size: 1GiB}

load:
  - {kind: write, name: ingest, file_size: 256MiB, arrival: {kind: poisson, rate: 1/s}}

faults:
  - {kind: rack-power-loss, at: 5m, duration: 10m, target: {rack: r2}}

expect:
  - pangu.time_at_risk_s < 15m
  - pangu.chunks_lost == 0
