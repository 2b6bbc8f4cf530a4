# yaml-language-server: $schema=../feitian.schema.json
name: rack-loss-end-to-end
question: A rack loses power. How does the failure propagate through the layers until a user of a web page notices?
description: >-
  A shop runs in virtual machines; its pages read rows, get pictures and write orders into a database. Queries run beside it. After
  three minutes one rack of six is without power for four minutes. The figure `recovery` and the tables of the report show the chain:
  detection, elections, new replicas, partitions and instances elsewhere, and what users feel.
seed: 5
duration: 10m
warmup: 90s
sample_every: 2s

cluster:
  racks: 6
  machines_per_rack: 4
  machine: {cores: 32, memory: 128GiB, disks: 4, disk: ssd-1tb, nic: 10Gbit/s}
  network: {kind: tree, oversubscription: 4}
  clients: {machines: 4}

pangu:
  dataset: {bytes: 200GB, file_size: 256MiB}
  heartbeat: {timeout: 20s}
  repair: {delay: 0s}
fuxi: {}
ots:
  workers: 6
  tables:
    - {name: products, records: 20000, fields: 5, partitions: 12}
    - {name: carts, records: 20000, fields: 2, partitions: 6}
oss: {}
# first-fit fills r0 first, so the rack that fails has instances.
ecs: {placement: first-fit, hosts: {resources: {cpu: 16, memory: 64GiB}}}
rds:
  databases:
    - {name: orders, cores: 2, memory: 4GiB, dataset: {kind: records}}
odps:
  split: 8kB
  exchange_split: 60B
  tables:
    - {name: sales, file: ../services/sales.csv, partitioned_by: [day]}
    - {name: shops, file: ../services/shops.csv}
ace:
  applications:
    - name: shop
      flavour: c-large
      instances: 6
      pages:
        home: {steps: [{kind: read-row, table: products}, {kind: compute, time: 20ms}]}
        product:
          steps: [{kind: read-row, table: products}, {kind: get-object, bucket: pictures, objects: 100}, {kind: compute, time: 20ms}]
        buy:
          steps:
            - {kind: write-row, table: carts}
            - {kind: transaction, database: orders, statements: [select, update, insert]}
            - {kind: compute, time: 30ms}
shennong:
  rules:
    - {name: machine-silent, kind: absence, metric: machine.cpu_busy_ratio, above: 30s, detects: [rack-power-loss]}

load:
  - {kind: web, name: users, application: shop, start: 45s, arrival: {kind: poisson, rate: 20/s}, pages: {home: 4, product: 8, buy: 1}}
  - kind: odps-queries
    name: analysts
    start: 60s
    clients: 2
    think: 10s
    queries:
      regions: >-
        SELECT c.region, count(*) AS sales, sum(s.amount) AS amount FROM sales s JOIN shops c ON s.shop = c.shop
        GROUP BY c.region ORDER BY c.region

faults:
  - {kind: rack-power-loss, at: 3m, duration: 4m, target: {rack: r0}}

expect:
  - pangu.chunks_lost == 0
  - rds.lost_transactions_count == 0
  - odps.statements_failed_count == 0

expected_warnings:
  # Partitions and databases restart with empty caches, which is part of the incident.
  - is still rising
