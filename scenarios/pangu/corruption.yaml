# yaml-language-server: $schema=../feitian.schema.json
name: corruption
question: Disks rot and lose sectors under the readers. Does a client ever get wrong bytes, and is what is found repaired?
seed: 11
duration: 30m

cluster:
  racks: 4
  machines_per_rack: 5
  machine: {cores: 24, memory: 96GiB, disks: 4, disk: hdd-2tb, nic: 10Gbit/s}

pangu:
  replicas: 3
  dataset: {bytes: 40GB, file_size: 64MiB}

load:
  - {kind: read, name: serving, read_size: 64MiB, arrival: {kind: poisson, rate: 8/s}, stop: 20m}
  - {kind: write, name: ingest, file_size: 64MiB, arrival: {kind: poisson, rate: 0.5/s}, stop: 20m}

# Readers continue for five minutes after the last damage, and the repair of what they find ends after them.
faults:
  - {kind: disk-bitrot, rate: 3/h, until: 15m, target: {role: pangu.chunkserver, mode: all}}
  - {kind: disk-sector-error, rate: 1/h, until: 15m, target: {role: pangu.chunkserver, mode: all}}

expect:
  - pangu.wrong_bytes_count == 0
  - pangu.corruptions_found_count > 0
  - pangu.corruptions_unrepaired_count == 0
  - pangu.chunks_lost == 0
