# yaml-language-server: $schema=../feitian.schema.json
name: five-thousand-machines
question: All thirteen systems run on 5,000 machines, and a rack loses power. How does each system recover?
description: >-
  The whole platform in the explicit model, with real Paxos and every message. The cluster has its real size, but it holds
  little data and has light workloads, because the cost of a run follows the requests and the copies.
duration: 150s

cluster:
  racks: 125
  machines_per_rack: 40

# The core of the platform. An empty section starts a system with its defaults.
nuwa: {}      # coordination
kuafu: {}     # remote procedure calls
zhongkui: {}  # authentication and authorization
fuxi: {}      # resource management and job scheduling
dayu: {}      # deployment

pangu:        # the file system
  dataset:
    bytes: 200GB
  heartbeat:
    timeout: 30s  # instead of the production default of 15 minutes

shennong:     # monitoring
  rules:
    - name: machine-silent
      kind: absence
      metric: machine.cpu_busy_ratio
      above: 30s
      detects: [rack-power-loss]

# The services for tenants.
ecs: {}       # virtual machines
oss: {}       # object storage

ots:          # partitioned tables
  tables:
    - name: usertable
      records: 10000
      partitions: 8

rds:          # relational databases
  databases:
    - name: orders
      dataset:
        kind: records

odps:         # SQL analytics
  tables:
    - name: sales
      columns: item BIGINT, price DOUBLE
      rows: 50000000

ace:          # web applications
  applications:
    - name: shop
      instances: 4
      scale:
        min: 4
        max: 8
        cpu: 60%
      pages:
        product:
          steps:
            - kind: read-row
              table: usertable
            - kind: compute
              time: 20ms

# One workload for each service.
load:
  - kind: web
    name: pages
    application: shop
    start: 40s  # when the virtual machines of the shop have booted
    arrival:
      kind: poisson
      rate: 10/s
  - kind: ycsb
    name: rows
    workload: a
    arrival:
      kind: poisson
      rate: 10/s
  - kind: objects
    name: objects
    arrival:
      kind: poisson
      rate: 10/s
  - kind: rds-oltp
    name: orders
    database: orders
    weights:
      insert_record: 1
    arrival:
      kind: poisson
      rate: 10/s
  - kind: ecs-instances
    name: vms
    lifetime: 10m
    arrival:
      kind: poisson
      rate: 0.1/s
  - kind: odps-queries
    name: queries
    clients: 1
    queries:
      revenue: SELECT item, sum(price) FROM sales GROUP BY item

faults:
  - kind: rack-power-loss
    at: 60s
    target:
      rack: r0

expect:
  # Every chunk has its replicas in three racks, and a database has its standby in another rack.
  - pangu.chunks_lost == 0
  - rds.lost_transactions_count == 0
  # By hand: the last heartbeat came up to 3 s before the fault, so the servers are declared dead after 27 to 31 s. If the
  # master was in the rack, its failover adds 5 s. The rack holds a replica of 3 in 125 of the 3,000 chunks. These 72 copies
  # run side by side, and 64 MiB at 50 MB/s take 1.3 s. That is 28 to 38 s.
  - pangu.time_at_risk_s > 28s
  - pangu.time_at_risk_s < 38s
  # One alarm for each of the 40 machines of the rack, and none for the other 4,960 machines.
  - shennong.alarms_count == 40
  - shennong.recall_ratio == 1
  # Fuxi runs the tasks of the lost machines again.
  - odps.statements_failed_count == 0

expected_warnings:
  # The tables start with empty caches, and the run is too short to fill them.
  - is still rising
