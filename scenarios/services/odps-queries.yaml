# yaml-language-server: $schema=../feitian.schema.json
name: odps-queries
question: What do queries on a week of sales answer, and how long do they take, when a machine that works for them crashes?
description: >-
  A data warehouse with two small tables. Queries in the dialect of MaxCompute join, group and sort them, and write a table with
  partitions; a program of MapReduce runs beside them. Each runs as a job of Fuxi, in stages with several instances. The answers
  are real, and are stored with the results.
seed: 7
duration: 2m
sample_every: 1s

cluster:
  racks: 4
  machines_per_rack: 4
  machine: {cores: 16, memory: 64GiB, disks: 4, disk: hdd-2tb, nic: 10Gbit/s}
  network: {kind: tree, oversubscription: 4}
  clients: {machines: 2}

pangu: {}
fuxi: {}
odps:
  split: 8kB                 # so that small tables have several instances
  exchange_split: 60B
  max_instances: 8           # that split would give the program 681 reducers for 30 kB
  tables:
    - {name: sales, file: sales.csv, partitioned_by: [day]}
    - {name: shops, file: shops.csv}

load:
  - kind: odps-queries
    name: setup
    clients: 1
    limit: 2
    queries:
      daily: CREATE TABLE daily (shop BIGINT, amount DOUBLE) PARTITIONED BY (day STRING) LIFECYCLE 30
      assortment: CREATE TABLE assortment (shop BIGINT, items STRING)
  - {kind: odps-queries, name: analyst, start: 10s, clients: 1, limit: 8, file: odps_queries.sql}
  - kind: odps-queries
    name: program
    start: 15s
    clients: 1
    limit: 2
    queries:
      run: jar odps_words.py:Assortment sales assortment
      items: SELECT shop, items FROM assortment ORDER BY shop

faults:
  - {kind: machine-crash, at: 16s, duration: 1m, target: {role: fuxi.tubo, mode: fixed, value: 2}}

expect:
  - odps.statements_failed_count == 0
  - odps.statement_s.max < 60s
