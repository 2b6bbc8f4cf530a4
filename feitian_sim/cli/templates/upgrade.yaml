# yaml-language-server: $schema=./feitian.schema.json
name: upgrade
question: Is a new version that fails under load noticed before many machines have it?
seed: 42
duration: 5m
sample_every: 10s

cluster:
  racks: 4
  machines_per_rack: 3
  machine: {cores: 8, memory: 32GiB, disks: 1, disk: ssd-1tb, nic: 10Gbit/s}
  clients: {machines: 1}

pangu: {dataset: {bytes: 1GiB, file_size: 64MiB}}

shennong:
  inspect: 5s
  period: 10s
  rules:
    # The gates check for alarms about machines that have the new version.
    - {name: failed-answers, kind: threshold, metric: process.failed_answers_ratio, where: pangu.chunkserver, above: 5%}

dayu:
  releases:
    # What is worse in a version is stated here: errors, response_delay, memory, crash_after, damaged.
    - {module: pangu, version: '1.1', role: pangu.chunkserver, errors: 20%}
  strategy: {canary: 1, canary_duration: 30s, batch: 25%, soak: 10s}
  commands:
    - {kind: upgrade, at: 30s, versions: {pangu: '1.1'}}

load:
  - {kind: read, name: users, read_size: 1MiB, arrival: {kind: poisson, rate: 10/s}}

expect:
  - dayu.bad_version_machines_count <= 4      # the three masters, which go first, and one chunk server
  - pangu.operations_failed_count == 0
