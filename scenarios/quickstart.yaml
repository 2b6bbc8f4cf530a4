# yaml-language-server: $schema=./feitian.schema.json
name: quickstart
question: A rack loses power while clients write and read. How long are chunks degraded, and what do the clients feel?
seed: 42
duration: 7m

cluster:
  racks: 5
  machines_per_rack: 8
  machine: {cores: 24, memory: 96GiB, disks: 4, disk: hdd-2tb, nic: 10Gbit/s}
  network: {kind: tree, oversubscription: 4}

pangu:
  replicas: 3
  placement: pangu
  # A minute instead of the production default of 15, so that detection and repair fit into the run.
  heartbeat: {timeout: 1m}
  # Three replicas of 30 GB fill 0.03 % of the 320 TB of disks, and 0.05 % with what the clients write. Repair time grows
  # with the data: a full cluster is degraded for far longer than this nearly empty one.
  dataset: {bytes: 30GB, file_size: 256MiB}

# Each client waits for its answer before it goes on, so a request to a dead server costs throughput. Without faults, a
# request takes 0.5 s: 4 / (4 s + 0.5 s) = 0.9 writes and 4 / (1 s + 0.5 s) = 2.7 reads per second.
load:
  - {kind: write, name: ingest, file_size: 64MiB, clients: 4, think: 4s}
  - {kind: read, name: serving, read_size: 64MiB, clients: 4, think: 1s}

# By then there are 555 chunks, and each rack has a replica of 3 in 5: about 333 replicas must be copied.
faults:
  - {kind: rack-power-loss, at: 2m, duration: 4m, target: {rack: r3}}

expect:
  - pangu.time_at_risk_s < 4m
  - pangu.chunks_lost == 0
  - pangu.wrong_bytes_count == 0
