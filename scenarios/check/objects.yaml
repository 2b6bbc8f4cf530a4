# yaml-language-server: $schema=../feitian.schema.json
extends: tables.yaml
name: check-objects
question: Is each object of OSS intact, and immediately readable and listed, whatever fails below it?
description: >-
  For `feitian check`: two servers of OSS on the cell of `check/tables.yaml`. Four clients write, upload, read, list and delete the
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
load:
  - kind: object-history
    name: objects
    clients: 4
    operations: 50
    files: 2
    page: 1
    think: 40ms
    start: 3s
    ratios: {get: 3, part: 1, head: 1, put: 3, insert: 1, upload: 0.5, contested: 1, abort: 0.5, copy: 1, delete: 1, list: 1}
    delete_all: true
  - {kind: object-history, name: versions, clients: 2, operations: 20, files: 1, think: 100ms, start: 3s, versioning: true, delete_all: true}
  - {kind: invalid-requests, name: wrong, service: oss, start: 1s, requests: 12}
  - {kind: object-history, name: after, clients: 1, operations: 6, files: 2, think: 50ms, start: 26500ms, delete_all: true}
check:
  faults_until: 12s
  converge: 14s
