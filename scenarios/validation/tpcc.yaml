# yaml-language-server: $schema=../feitian.schema.json
name: tpcc
question: Do terminals that key in and think order as often as TPC-C allows, and does a failover take the rest of the lease?
description: >-
  Ten terminals for each warehouse do the transactions of TPC-C with its waiting times. When the database itself takes next to no
  time, a warehouse makes 12.86 new orders a minute, and no more: a higher number would say that waiting times are missing. In the
  second case the machine of the primary crashes. Its lease of 30 s was renewed within the last 10 s, so a new primary is there
  20 to 30 s later.
seed: 1
duration: 12m
warmup: 1m
sample_every: 10s

cluster:
  racks: 3
  machines_per_rack: 3
  machine: {cores: 16, memory: 64GiB, disks: 2, disk: ssd-1tb, nic: 25Gbit/s}
  clients: {machines: 2}

pangu: {}
fuxi: {}
ecs: {}
rds:
  databases:
    - name: orders
      dataset: {kind: tpcc, warehouses: 10}
      storage: {buffer: 4GiB}

load:
  - {kind: rds-oltp, name: terminals, database: orders, clients: 100}

validation:
  source: TPC Benchmark C, revision 5.11, clauses 5.2.3 and 5.2.5; the ceiling as worked out at zedware.github.io
  quantities:
    - quantity: new orders a minute of ten warehouses
      class: analytic
      metric: rds.new_orders_per_minute
      published: 128.6
      tolerance: 5%
      source: 12.86 a minute and warehouse, without any time of the database
    - quantity: fail-over with a lease of 30 s that is renewed every 10 s
      class: analytic
      metric: rds.failover_s.max
      published: 25s
      tolerance: 20%
      given:
        duration: 3m
        rds.databases[0].replication.session: 30s
        load[0].clients: 20
        faults: [{kind: machine-crash, at: 100s, target: {leader: rds.agent}}]
      source: Patroni's arithmetic for a dead node, pigsty.io, concept/ha/failure; from 20 s to 30 s, without its polling
