# yaml-language-server: $schema=../feitian.schema.json
extends: chunks.yaml
name: check-blocks
question: Does each block of a random access file hold its last write, across changes of writer and any faults?
description: >-
  For `feitian check`: the cell of `check/chunks.yaml`. Clients take turns with two files of two chunks each. They read, write
  and flush blocks, in two parts at once. Some leave without closing the file, as if they had died, and some of these wake up when another
  client has taken the file over.
pangu:
  chunk_size: 64KiB
  writer_lease: 400ms
  block_file: {slow_after: 150ms}
  repair: {delay: 0s, retry_after: 200ms, dispatch_cost: 1ms, rate: 1MB/s}
  dataset: {bytes: 1MiB, file_size: 128KiB}
load:
  - {kind: write, name: files, file_size: 96KiB, clients: 1, think: 400ms, stop: 7s}
  - kind: block-history
    name: volumes
    clients: 4
    files: 2
    file_size: 96KiB
    max_opens: 40
    operations: 12
    outstanding: 2
    think: 5ms
    abandon_probability: 50%
    abandon_duration: {kind: uniform, low: 100ms, high: 800ms}
    stop: 5s
  - {kind: block-history, name: after, over: volumes, clients: 2, files: 2, file_size: 96KiB, max_opens: 3, start: 7s}
check: {seeds: 25, knobs: {pangu.redundancy: [null, null, null, replicas-2, replicas-4]}}
