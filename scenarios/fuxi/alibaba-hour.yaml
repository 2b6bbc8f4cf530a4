# yaml-language-server: $schema=../feitian.schema.json
name: alibaba-hour
question: How does a real half hour of Alibaba's batch jobs run on Fuxi, and how long do jobs wait?
description: >-
  Jobs of cluster-trace-v2018 with their arrivals, of which one in forty is replayed on one machine in a hundred of that
  cluster, so that it is busy without the services that it also ran: 96 cores, plans in cores and shares of a machine's
  memory. A duration in the trace is the wall time of a whole
  task; here all its instances take that long, the most work that the trace can mean. All of it: --set load[0].sample=1
  --set cluster.racks=400.
seed: 42
duration: 40m
sample_every: 10s

cluster:
  racks: 4
  machines_per_rack: 10
  machine: {cores: 96, memory: 512GB, disks: 2, disk: ssd-1tb, nic: 25Gbit/s}
  clients: {machines: 2}

fuxi:
  # Nothing here reads files or pulls outputs, so spreading gains nothing: the instances of a task keep together, and
  # a JobMaster talks to few machines.
  schedule: {machine_choice: pack}

load:
  - {kind: fuxi-trace, name: real, format: alibaba-hour, file: alibaba2018_hour/hour_0000-1800s.csv.gz, sample: 2.5%}

expect:
  - fuxi.trace_rows_count == 28435
  - fuxi.jobs_unaccounted_count == 0
  - fuxi.jobs_lost_count == 0
  - fuxi.jobs_failed_count == 0
