# yaml-language-server: $schema=../feitian.schema.json
extends: tables.yaml
name: check-objects
question: Is each object of OSS intact, and immediately readable and listed, whatever fails below it?
description: >-
  For `feitian check`: two servers of OSS on the cell of `check/tables.yaml`. Four clients write, copy, read, list and delete the
  same few objects, and keep a history. Shared files are small, and are rewritten as soon as half of them is deleted. In the end
  all objects are deleted, and nothing may be left of them.
duration: 46s
cluster:
  machine: {disk: ssd-1tb}
oss:
  servers: 2
  session: 1s
  bucket_cache_ttl: 500ms
  shared_file: 400KiB
  small: 64KiB
  space: {count_every: 500ms, collect_every: 1s, collect_after: 12s}
  client: {deadline: 8s, backoff: 50ms}
ots:
  client: {deadline: 4s, attempt_timeout: 300ms}
  # The index is flushed, compacted and split now and then. At the pace of check/tables.yaml that takes half of a seed's time.
  hot: {split_above: 40/s, move_above: 50/s, merge_below: 0.1/s}
  storage: {memtable: 32kB, file: 32kB, compaction: {level1: 64kB}}
load:
  - kind: object-history
    name: objects
    clients: 4
    operations: 50
    bursts: {operations: 5, every: 1100ms}  # until after the last fault
    files: 2
    page: 1
    think: 40ms
    start: 3s
    ratios: {get: 4, part: 1, head: 1, version: 0.5, list: 1, put: 3, insert: 1, swap: 1, upload: 0.25, resume: 0.25, contested: 1, abort: 0.5,
             copy: 0.5, move: 0.5, delete: 1, remove: 0.5, purge: 0.5}
    delete_all: true
  - kind: object-history
    name: versions
    clients: 2
    operations: 20
    bursts: {operations: 4, every: 2400ms}
    files: 1
    think: 100ms
    start: 3s
    versioning: true
    object_size: 240KiB  # above oss.small, unlike the objects of the first load
    ratios: {get: 2, part: 1, version: 2, list: 1, put: 2, insert: 1, swap: 1, upload: 0.5, move: 0.5, delete: 1, purge: 0.5, toggle: 0.5}
    delete_all: true
  - {kind: invalid-requests, name: wrong, service: oss, start: 1s, requests: 12}
  - {kind: object-history, name: after, clients: 1, operations: 6, files: 2, think: 50ms, start: 26500ms, delete_all: true}
check:
  faults_until: 12s
  converge: 14s
