# yaml-language-server: $schema=../feitian.schema.json
extends: queries.yaml
name: check-shuffles
question: Does a query keep all its rows when machines die in the middle of a shuffle?
description: >-
  For `feitian check`: the cell of `check/queries.yaml` with a query that shuffles every row of its table. Half of the machines read
  their disks slowly. So an instance has the rows of some machines long before it has those of the others.
cluster:
  # The default would take half a minute on a slow disk, and the sync of a master would wait for it.
  sharing: {disk_quantum: 4kB}
  machines:
    - name: slow
      per_rack: 1
      machine:
        disk: {write_bandwidth: 500MB/s, read_bandwidth: 40kB/s, seek: 1ms, sync_latency: 5ms, half_duplex: false}
    - {name: fast}
# Cached rows would not wait for the slow disks.
fuxi: {jobs: {shuffle: {page_cache: false}}}
odps: {split: 4kB, exchange_split: 20kB}
load:
  - kind: odps-queries
    name: queries
    clients: 2
    start: 1s
    stop: 14s
    queries:
      all: SELECT count(*) AS sales, sum(n) AS items FROM (SELECT sale, item, sum(quantity) AS n FROM sales GROUP BY sale, item) t
  - {kind: odps-queries, name: after, clients: 1, start: 24s, limit: 1, queries: {count: SELECT count(*) AS shops FROM shops}}
check: {seeds: 10, profile: crash-heavy}
