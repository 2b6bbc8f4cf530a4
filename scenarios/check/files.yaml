# yaml-language-server: $schema=../feitian.schema.json
extends: chunks.yaml
name: check-files
question: Do files and directories reflect every operation of their clients when masters and servers fail?
description: >-
  For `feitian check`: the cell of `check/chunks.yaml`. Four clients write, truncate, rename, delete and restore the same few
  files, open them for exclusive writing, and create and remove their directories. Others append to logs that are snapshotted and
  truncated concurrently. Reads are hedged, and chunks that are read often get temporary copies.
pangu:
  reclaim_after: 60s
  client: {hedge: 50%}
  hot: {copies: 2, above: 2, window: 500ms, idle: 700ms}
load:
  - kind: mix
    name: log
    clients: 3
    think: 80ms
    stop: 6s
    files: 2
    over: own
    record_size: 128KiB
    file_size: 256KiB
    ratios: {append: 8, read: 2, write: 1, snapshot: 2, truncate: 1, rename: 1, delete: 1}
  - {kind: read, name: tail, over: log, clients: 2, think: 200ms, stop: 7s}
  - kind: file-history
    name: tree
    clients: 4
    operations: 25
    files: 4
    directories: 2
    think: 80ms
    ratios: &all
      {create: 1, write: 5, rename: 2, delete: 3, undelete: 2, snapshot: 3, truncate: 3, size: 2, read: 2, list: 2, exists: 0,
       open: 2, close: 2, make_directory: 1, remove_directory: 2}
  - {kind: invalid-requests, name: wrong, service: pangu, requests: 10, think: 150ms}
  - {kind: file-history, name: after, clients: 1, operations: 8, files: 2, think: 50ms, start: 7s, ratios: *all}
check: {seeds: 25, knobs: {pangu.redundancy: [null, null, null, replicas-2, replicas-4]}}
