# yaml-language-server: $schema=../feitian.schema.json
name: rds-oltp
question: How many transactions does a database carry, and what does a commit cost with and without a standby?
description: >-
  TPC-C on four warehouses, with clients that wait 50 ms between transactions. The database runs in instances of ECS, with its
  disks on Pangu. A commit is answered when its record is flushed by the primary, and by the standby where there is one.
duration: 18s
warmup: 15s
sample_every: 1s

cluster:
  racks: 4
  machines_per_rack: 6
  machine: {cores: 32, memory: 128GiB, disks: 4, disk: ssd-1tb, nic: 25Gbit/s}
  clients: {machines: 4}

pangu: {}
fuxi: {}
ecs: {}
rds:
  databases:
    - name: orders
      cores: 8
      memory: 32GiB
      standby: true
      dataset: {kind: tpcc, warehouses: 4}
      storage: {buffer: 4GiB}

load:
  - {kind: rds-oltp, name: terminals, database: orders, clients: 8, think: 50ms, terminal_waits: false}

expect:
  - rds.lost_transactions_count == 0
  - rds.transaction_latency_s.p99 < 1s

show: [rds.transactions_per_s, rds.commit_latency_s.p99]

sweep:
  rds.databases[0].standby: [true, false]
  load[0].clients: [4, 16]
