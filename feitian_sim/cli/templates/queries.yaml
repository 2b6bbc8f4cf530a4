# yaml-language-server: $schema=./feitian.schema.json
# (write the schema once with: feitian schema > feitian.schema.json)
name: queries
question: What do queries on a table answer, and how long do they take when a machine fails?
seed: 42
duration: 2m
sample_every: 1s

cluster:
  racks: 4
  machines_per_rack: 3
  machine: {cores: 16, memory: 64GiB, disks: 2, disk: hdd-2tb, nic: 10Gbit/s}
  clients: {machines: 1}

pangu: {}
fuxi: {}
odps:
  split: 4kB                                               # so small that this table has several instances; default 256MiB
  exchange_split: 60B
  tables:
    # Your own CSV or Parquet file. Without a file: {name: big, rows: 1000000000, columns: 'id BIGINT, text STRING'}.
    - {name: sales, file: sales.csv, partitioned_by: [day]}

load:
  # Or "file: queries.sql", with statements that end with ";". The answers are in answers/ of the results folder.
  - kind: odps-queries
    clients: 1
    limit: 4
    queries:
      items: SELECT item, count(*) AS sales, sum(amount) AS amount FROM sales GROUP BY item ORDER BY amount DESC
      best-day: SELECT day, sum(amount) AS amount FROM sales GROUP BY day ORDER BY amount DESC LIMIT 1

faults:
  - {kind: machine-crash, at: 8s, duration: 1m, target: {role: fuxi.tubo, mode: fixed, value: 2}}

expect:
  - odps.statements_failed_count == 0
