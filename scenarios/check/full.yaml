# yaml-language-server: $schema=../feitian.schema.json
extends: chunks.yaml
name: check-full
question: Is written data kept, and does no disk exceed its capacity, when there is no room for new writes?
description: >-
  For `feitian check`: the cell of `check/chunks.yaml` with disks of a few MB, which soon fill up. Writes are then allowed to
  fail.
sample_every: 1s
cluster:
  machine:
    disk: {preset: hdd-2tb, capacity: 9MiB, read_bandwidth: 550MB/s, write_bandwidth: 500MB/s, seek: 40us, half_duplex: false, cache: 1GiB, sync_latency: 40us}
check: {seeds: 50, invariants: [PG1, PG2, PG2F, PG4, PG5, PG6, PG7, PG8T, PG10, PG11, PG12, PG21, PG22, G4]}
expected_warnings: [the cluster filled up]
