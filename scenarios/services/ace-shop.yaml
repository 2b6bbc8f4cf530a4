# yaml-language-server: $schema=../feitian.schema.json
name: ace-shop
question: Does a shop follow its day and a flash crowd, and what do its users feel until more instances serve?
description: >-
  The pages of a shop read rows of OTS, get pictures from OSS, and take orders in a database of RDS. A day passes in eight
  minutes. In the second one a flash crowd comes, six times as many users as on average. The application has as many
  instances as its CPU load needs.
duration: 16m
warmup: 1m
sample_every: 5s

cluster:
  racks: 4
  machines_per_rack: 6
  machine: {cores: 32, memory: 128GiB, disks: 4, disk: ssd-1tb, nic: 25Gbit/s}
  clients: {machines: 4}

pangu: {dataset: {bytes: 10GB, file_size: 64MiB}}
fuxi: {}
ots:
  tables:
    - {name: products, records: 10000, fields: 5}
    - {name: carts, records: 10000, fields: 2}
oss: {}
ecs: {}
rds:
  databases:
    - {name: orders, dataset: {kind: records}}

ace:
  applications:
    - name: shop
      pages:
        home:
          steps:
            - {kind: read-row, table: products}
            - {kind: compute, time: 40ms}
        product:
          steps:
            - {kind: read-row, table: products}
            - {kind: get-object, bucket: pictures, objects: 200}
            - {kind: compute, time: {kind: exponential, mean: 60ms}}
        cart:
          steps:
            - {kind: read-row, table: carts, of: user, keep: true}
            - {kind: write-row, table: carts}
            - {kind: compute, time: 30ms}
        buy:
          steps:
            - {kind: read-row, table: carts, of: user}
            - {kind: transaction, database: orders, statements: [select, update, insert]}
            - {kind: compute, time: 80ms}
      flavour: t-small
      instances: 2
      scale: {min: 2, max: 12, cpu: 60%, cool_down_out: 20s, cool_down_in: 1m, metric_window: 0s}  # each report alone
      routing: {affinity: true}

load:
  - kind: web
    name: users
    application: shop
    arrival: {kind: poisson, rate: 20/s}
    day: {length: 8m}
    crowds: [{at: 11m, factor: 6, rise: 20s, duration: 1m}]
    pages: {home: 4, product: 10, cart: 2, buy: 1}

expect:
  # The crowd needs 6.5 cores and meets 2. Its first report is close to 90 % of their time. Above that, the application grows to 4
  # and 7 instances, and about 1,900 pages are too many; below it, to 3, 5 and 9, and about 2,800 are. That is 7 or 10 % of all
  # 27,000. Up to 900 of them are served late, unless the long queues make the instances fail their health checks.
  - ace.errors_ratio < 0.10
  - ace.page_latency_s.p50 < 200ms
