# yaml-language-server: $schema=./feitian.schema.json
name: trace
question: How long do the jobs of trace.csv wait and run, and how full are the machines?
seed: 42
duration: 10m
sample_every: 1s

cluster:
  racks: 2
  machines_per_rack: 5
  machine: {cores: 32, memory: 128GB, disks: 2, disk: ssd-1tb, nic: 10Gbit/s}
  clients: {machines: 1}

fuxi: {}

load:
  # As batch_task.csv of Alibaba's cluster-trace-v2018: task (R2_1 waits for M1), instances, job, type, status, start, end,
  # CPU (100: a core), memory (percent of a machine). Other formats: feitian explain load.fuxi-trace.format.
  - {kind: fuxi-trace, name: replay, format: alibaba-2018, file: trace.csv}

expect:
  - fuxi.jobs_failed_count == 0
  - fuxi.jobs_unaccounted_count == 0
