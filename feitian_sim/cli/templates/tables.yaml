# yaml-language-server: $schema=./feitian.schema.json
name: tables
question: How long do users of a table wait when a machine that serves some of its partitions crashes?
seed: 42
duration: 40s
sample_every: 1s
warmup: 5s

cluster:
  racks: 4
  machines_per_rack: 3
  machine: {cores: 8, memory: 32GiB, disks: 2, disk: ssd-1tb, nic: 10Gbit/s}
  clients: {machines: 4}

pangu: {dataset: {bytes: 256MiB, file_size: 16MiB}}      # the records are in files of it
fuxi: {}
ots:
  workers: 4
  tables:
    - {name: usertable, records: 100000, partitions: 8}

load:
  # Workloads a to f of YCSB, or "file: workloada.properties". Closed with "clients: 16" in place of arrival.
  - {kind: ycsb, name: users, workload: a, arrival: {kind: poisson, rate: 200/s}}

faults:
  - {kind: machine-crash, at: 15s, duration: 20s, target: {machine: r0/m2}}

expect:
  - ots.operations_failed_count == 0
  - ots.latency_s.p99 < 20s
