# A small cluster with all systems, and a light workload for each service.
name: control-planes
duration: 80s
sample_every: 20s
cluster: {racks: 4, machines_per_rack: 3, machine: {disks: 1, disk: ssd-1tb}}
# These three leaders are away from the first machine, on which Fuxi starts the masters of its services.
nuwa: {servers: 3, first_leader: {rack: r2}}
pangu: {dataset: {bytes: 2GB, file_size: 8MiB}, first_leader: {rack: r2}}
fuxi: {first_leader: {rack: r3}}
zhongkui: {}
shennong: {}
dayu: {}
ecs: {}
ots: {workers: 2, tables: [{name: usertable, records: 100, partitions: 2}]}
oss: {servers: 2}
odps: {tables: [{name: shops, file: scenarios/services/shops.csv}]}
rds:
  databases:
    - {name: orders, cores: 1, memory: 2GiB, dataset: {kind: records}}
    - {name: bank, cores: 1, memory: 2GiB, standby: false, replicas: 2, dataset: {kind: bank}}
ace: {applications: [{name: shop, instances: 1, pages: {home: {steps: [{kind: compute, time: 20ms}]}}}]}
load:
  - {kind: web, name: pages, application: shop, processes: 1, arrival: &rate {kind: constant, rate: 0.5/s}}
  - {kind: rds-oltp, name: commits, database: orders, weights: {insert_record: 1}, arrival: *rate}
  - {kind: rds-bank, name: balances, database: bank, clients: 1, operations: 1000, think: 2s, read: 0, transfer: 0, read_replica: 1}
  - {kind: ycsb, name: rows, workload: a, requestdistribution: uniform, arrival: *rate}
  - {kind: objects, name: objects, objects: 20, size: 50kB, arrival: *rate}
  - {kind: read, name: files, read_size: 64KiB, arrival: *rate}
  - kind: fuxi-jobs
    name: jobs
    arrival: &rarely {kind: constant, rate: 0.1/s}
    jobs: [{name: job, tasks: {task: {instances: 1, time: 3s}}}]
  - {kind: odps-queries, name: queries, arrival: *rarely, queries: {count: SELECT count(*) AS shops FROM shops}}
  - {kind: ecs-instances, name: instances, flavours: {t-small: 1}, program: idle, lifetime: 1h, arrival: *rarely}
