# yaml-language-server: $schema=../feitian.schema.json
extends: chunks.yaml
name: check-busy-files
question: Do Nuwa and Pangu regain their redundancy across zones while clients keep writing?
description: >-
  For `feitian check`: the cell of `check/chunks.yaml` in three zones. Until the end, writes follow each other faster than a round
  trip between the zones, so a member or replica that catches up never finds its source idle.
duration: 8s
sample_every: 8s
cluster:
  racks: 6
  machines_per_rack: 1
  zones: {count: 3, latency: 5ms}
load:
  # Few files, so that a snapshot arrives within check.converge even in parts of 1 KiB.
  - {kind: nuwa, name: puts, ratios: {put: 1}, files: 10, arrival: {kind: constant, rate: 120/s}, sessions: 3, start: 1500ms}
  - {kind: append, name: log, record_size: 16KiB, clients: 2}
  - {kind: write, name: files, file_size: 64KiB, clients: 1}
  - {kind: read, name: reads, read_size: 256KiB, clients: 1, think: 100ms}
  - {kind: file-history, name: after, clients: 1, operations: 4, files: 2, think: 50ms, start: 6500ms}
faults:
  - {kind: network-partition, at: 1500ms, duration: 900ms, split: one, target: {follower: nuwa.server}}
  - {kind: process-kill, at: 1s, restart_after: 1400ms, target: {follower: pangu.master, mode: one}}
# With a window of 1 and batches of one write, Nuwa commits 100 writes a second between these zones: fewer than arrive.
check: {seeds: 15, keep_faults: true, knobs: {nuwa.log.window: [2, 4, 16]}}
