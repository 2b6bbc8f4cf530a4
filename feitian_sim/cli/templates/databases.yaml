# yaml-language-server: $schema=./feitian.schema.json
name: databases
question: How long is a database unavailable when the machine of its primary crashes, and is anything lost?
seed: 42
duration: 90s
sample_every: 1s
warmup: 15s

cluster:
  racks: 4
  machines_per_rack: 3
  machine: {cores: 16, memory: 64GiB, disks: 2, disk: ssd-1tb, nic: 10Gbit/s}
  clients: {machines: 2}

pangu: {}
fuxi: {}
ecs: {}                                                    # each member of a database is an instance
rds:
  databases:
    # Others: {kind: records, count: 10000}, {kind: bank}. "standby: false" has only the primary.
    - {name: orders, replicas: 1, dataset: {kind: tpcc, warehouses: 1}}

load:
  - {kind: rds-oltp, name: users, database: orders, clients: 4, think: 100ms, terminal_waits: false}

faults:
  - {kind: machine-crash, at: 40s, target: {leader: rds.agent}}

expect:
  - rds.lost_transactions_count == 0
  - rds.longest_commit_pause_s < 20s
