# yaml-language-server: $schema=../feitian.schema.json
name: rack-power-loss
question: How long are chunks degraded when one of twenty racks loses power for 40 minutes, and what do clients feel meanwhile?
seed: 42
duration: 1h

cluster:
  racks: 20
  machines_per_rack: 20
  machine: {cores: 24, memory: 96GiB, disks: 12, disk: hdd-2tb, nic: 10Gbit/s}
  network: {kind: tree, oversubscription: 4}

pangu:
  replicas: 3
  placement: pangu
  heartbeat: {timeout: 5m}
  dataset: {bytes: 400GB, file_size: 1GiB}

load:
  - {kind: write, name: ingest, file_size: 256MiB, arrival: {kind: poisson, rate: 4/min}}
  - {kind: read, name: serving, read_size: 64MiB, arrival: {kind: poisson, rate: 10/min}}

faults:
  - {kind: rack-power-loss, at: 10m, duration: 40m, target: {rack: r3}}

expect:
  - pangu.time_at_risk_s < 45m   # the rack is back after 40 minutes at the latest
  - pangu.chunks_lost == 0
  - pangu.wrong_bytes_count == 0
  - pangu.chunk_repair_after_detection_s.p95 < 30m
