# yaml-language-server: $schema=../feitian.schema.json
name: day-in-the-life
question: What do the users of all services feel in a bad hour, with a dead rack, a dead switch and an upgrade in the middle?
description: >-
  All parts of the platform on 200 machines. A shop serves 20 pages a second on average; its day passes in an hour, with a flash crowd.
  Analysts send a query each second, tenants run jobs, and others keep files. Disks, processes, machines, a rack and a switch fail, and
  in the middle every chunk server and every worker's machine gets another version.
seed: 12
duration: 1h
warmup: 3m
sample_every: 15s

cluster:
  racks: 10
  machines_per_rack: 20
  machine: {cores: 32, memory: 128GiB, disks: 4, disk: ssd-1tb, nic: 10Gbit/s}
  network: {kind: tree, oversubscription: 4}
  clients: {machines: 6}

kuafu: {keepalive: 1s}
nuwa: {servers: 5}
pangu:
  dataset: {bytes: 500GB, file_size: 256MiB}
  heartbeat: {timeout: 1m}
fuxi:
  masters: 3
  schedule:
    groups: [{name: platform, minimum: 40%}, {name: reports, minimum: 20%, maximum: 50%}, {name: batch, maximum: 30%}]
ots:
  workers: 8
  tables:
    - {name: products, records: 50000, fields: 5, partitions: 16}
    - {name: carts, records: 50000, fields: 2, partitions: 8}
oss: {}
ecs: {hosts: {count: 60, resources: {cpu: 12, memory: 48GiB}}}
rds:
  databases:
    - {name: orders, cores: 2, memory: 4GiB, dataset: {kind: records}}
odps:
  split: 8kB
  exchange_split: 60B
  projects: {default: {group: reports}}
  tables:
    - {name: sales, file: ../services/sales.csv}
    - {name: shops, file: ../services/shops.csv}
ace:
  applications:
    - name: shop
      flavour: c-large
      instances: 4
      scale: {min: 3, max: 12, cpu: 50%, cool_down_out: 30s, cool_down_in: 3m}
      pages:
        home: {steps: [{kind: read-row, table: products}, {kind: compute, time: 20ms}]}
        product:
          steps: [{kind: read-row, table: products}, {kind: get-object, bucket: pictures, objects: 200}, {kind: compute, time: 30ms}]
        buy:
          steps:
            - {kind: write-row, table: carts}
            - {kind: transaction, database: orders, statements: [select, update, insert]}
            - {kind: compute, time: 40ms}
shennong:
  inspect: 30s
  period: 1m
  rules:
    - {name: rack-silent, kind: absence, metric: machine.cpu_busy_ratio, above: 90s, group: rack, share: 80%, inhibits: [machine-silent], detects: [rack-power-loss, switch-loss]}
    - {name: machine-silent, kind: absence, metric: machine.cpu_busy_ratio, above: 90s, detects: [machine-crash]}
dayu:
  releases:
    - {module: pangu, version: '1.1', start: 2s}
    - {module: fuxi, version: '1.1', start: 2s}
  strategy: {canary_duration: 30s, soak: 2s}
  commands:
    - {kind: upgrade, at: 28m, versions: {pangu: '1.1', fuxi: '1.1'}}

load:
  - kind: web
    name: users
    application: shop
    start: 1m
    arrival: {kind: poisson, rate: 20/s}
    day: {length: 1h}
    crowds: [{at: 48m, factor: 4, rise: 30s, duration: 2m}]
    pages: {home: 4, product: 8, buy: 1}
  - kind: odps-queries
    name: analysts
    start: 1m
    arrival: {kind: poisson, rate: 1/s}
    order: random
    queries:
      regions: >-
        SELECT c.region, count(*) AS sales, sum(s.amount) AS amount FROM sales s JOIN shops c ON s.shop = c.shop
        GROUP BY c.region ORDER BY c.region
      items: SELECT item, avg(quantity) AS mean FROM sales GROUP BY item
      best: SELECT sale, amount FROM sales ORDER BY amount DESC LIMIT 10
  - {kind: write, name: uploads, file_size: 16MiB, arrival: {kind: poisson, rate: 1/s}}
  - {kind: read, name: downloads, over: uploads, start: 1m, arrival: {kind: poisson, rate: 1/s}}
  - kind: fuxi-jobs
    name: jobs
    start: 2m
    arrival: {kind: poisson, rate: 1/min}
    jobs: [{job: {kind: mapreduce, name: count, group: batch, map: {instances: 40, time: 20s}, reduce: {instances: 4, time: 10s}}}]

faults:
  - {kind: disk-fail, at: 6m, target: {role: pangu.chunkserver, mode: one}}
  - {kind: machine-crash, at: 10m, duration: 5m, target: {role: fuxi.tubo, mode: one}}
  - {kind: process-kill, at: 13m, restart_after: 1m, target: {leader: odps.master}}
  - {kind: rack-power-loss, at: 17m, duration: 4m, target: {rack: r7}}
  - {kind: disk-slow, at: 24m, duration: 3m, factor: 20, target: {role: pangu.chunkserver, mode: one}}
  - {kind: switch-loss, at: 44m, duration: 1m, target: {rack: r4}}
  - {kind: machine-crash, at: 53m, duration: 3m, target: {leader: rds.agent}}

expect:
  - pangu.chunks_lost == 0
  - rds.lost_transactions_count == 0
  - ace.errors_ratio < 0.02
  - ace.page_latency_s.p95 < 1s
