# yaml-language-server: $schema=../feitian.schema.json
name: odps-sizes
question: How much longer do reports take when two projects run them at once, and one of them has a guaranteed share?
description: >-
  Tables of which only statistics are known: 40 GB of orders, and their customers. The queries run in the same stages as with rows,
  by the estimated sizes. Two projects share the cluster; the reports have 70 % of it whenever they need it.
seed: 3
duration: 20m
sample_every: 5s

cluster:
  racks: 5
  machines_per_rack: 4
  machine: {cores: 16, memory: 64GiB, disks: 6, disk: hdd-2tb, nic: 10Gbit/s}
  network: {kind: tree, oversubscription: 4}
  clients: {machines: 2}

pangu: {}
fuxi:
  schedule:
    groups: [{name: reports, minimum: 70%}, {name: explorers, minimum: 10%}]
odps:
  projects: {reports: {group: reports}, explorers: {group: explorers, queries: 4}}
  tables:
    - &orders
      name: orders
      project: reports
      columns: 'customer BIGINT, product BIGINT, quantity INT, price DOUBLE, ordered DATE, note STRING'
      rows: 500000000
      files: 40
      statistics: {customer: {distinct: 5000000}, product: {distinct: 20000}, ordered: {distinct: 365}, note: {width: 48}}
    - &customers
      name: customers
      project: reports
      columns: 'customer BIGINT, region STRING, name STRING'
      rows: 5000000
      statistics: {customer: {distinct: 5000000}, region: {distinct: 20, width: 8}}
    - {<<: *orders, project: explorers}
    - {<<: *customers, project: explorers}

load:
  - kind: odps-queries
    name: reports
    project: reports
    clients: 1
    queries: &queries
      by-region: >-
        SELECT c.region, sum(o.quantity * o.price) AS amount FROM orders o JOIN customers c ON o.customer = c.customer
        GROUP BY c.region ORDER BY amount DESC
      best-customers: >-
        SELECT customer, sum(price) AS amount FROM orders WHERE ordered >= '2024-01-01' GROUP BY customer
        ORDER BY amount DESC LIMIT 100
  - {kind: odps-queries, name: explorers, project: explorers, start: 10m, clients: 6, queries: *queries}

expect:
  - odps.statements_failed_count == 0
