# yaml-language-server: $schema=../feitian.schema.json
name: bad-version
question: How far does a version get that fails only under load, and what does more caution cost?
description: >-
  Chunk servers in version 1.1 start well, and then answer one call in five with an error. Nothing crashes: only Shennong's
  rule for failed calls shows it. The gate after the canary sees the alarm, and the release is rolled back.
  Later the corrected version 1.2 goes to all servers. `feitian compare scenarios/dayu/bad-version.yaml` shows what caution
  costs in time (dayu.rollout_s.max, that of the good version) and saves in machines (dayu.bad_version_machines_count).
seed: 42
duration: 11m
warmup: 30s
sample_every: 10s

cluster:
  racks: 5
  machines_per_rack: 6
  machine: {cores: 16, memory: 64GiB, disks: 1, disk: ssd-1tb, nic: 10Gbit/s}
  clients: {machines: 2}

pangu:
  dataset: {bytes: 10GB, file_size: 64MiB}

shennong:
  rules:
    - {name: failed-answers, kind: threshold, metric: process.failed_answers_ratio, where: pangu.chunkserver, period: 30s, above: 5%, detects: [bad-release]}

dayu:
  releases:
    - {module: pangu, version: '1.1', role: pangu.chunkserver, errors: 20%}
    - {module: pangu, version: '1.2'}
  strategy: {canary: 1, canary_duration: 1m, batch: 10%, soak: 10s}
  commands:
    - {kind: upgrade, at: 1m, versions: {pangu: '1.1'}}
    - {kind: upgrade, at: 5m, versions: {pangu: '1.2'}}

load:
  - {kind: read, name: downloads, read_size: 1MiB, arrival: {kind: poisson, rate: 15/s}}

expect:
  # The three masters, whose program has no defect, and one chunk server.
  - dayu.bad_version_machines_count <= 4
  - pangu.operations_failed_count == 0

show: [dayu.bad_version_machines_count, dayu.rollout_s.max]

sweep:
  dayu.strategy.canary_duration: [10s, 1m]
  dayu.strategy.batch: [10%, 50%]

expected_failures:
  # The alarm rule needs 30 s of samples, so the gate after this canary opens before the alarm fires.
  - {variant: {dayu.strategy.canary_duration: 10s}, metric: dayu.bad_version_machines_count}
expected_warnings:
  - the first gate of pangu 1.1 opens after 10s
