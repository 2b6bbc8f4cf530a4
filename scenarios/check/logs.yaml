# yaml-language-server: $schema=../feitian.schema.json
extends: chunks.yaml
name: check-logs
question: Does a log keep every acknowledged record, in order, when servers fail and other clients take it over?
description: >-
  For `feitian check`: the cell of `check/chunks.yaml`. Clients append small records to two logs and take them over from each
  other, while the previous writer continues, and a reader follows each log. In the end each log is sealed and read by all.
# A sync takes 3 ms, so that appends are mostly in flight when a fault occurs.
cluster:
  machine:
    disk: {preset: hdd-2tb, write_bandwidth: 500MB/s, read_bandwidth: 500MB/s, seek: 1ms, sync_latency: 2ms, half_duplex: false}
# Larger records go as flows, and are overtaken.
kuafu: {bulk_above: 4KiB}
pangu:
  chunk_size: 256KiB
  log_file: {slow_after: 60ms}
  # Little else for the disks to damage.
  dataset: {bytes: 1MiB, file_size: 256KiB}
load:
  - kind: log-history
    name: journal
    logs: 2
    clients: 3
    readers: 1
    outstanding: 3
    record_size: {kind: uniform, low: 100B, high: 8KiB}
    think: {kind: exponential, mean: 55ms}
    keep: {kind: exponential, mean: 500ms}
    stop: 6500ms
check: {seeds: 15}
