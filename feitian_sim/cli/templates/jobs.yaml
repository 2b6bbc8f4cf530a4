# yaml-language-server: $schema=./feitian.schema.json
name: jobs
question: How much longer does a MapReduce job take when a machine is lost while it runs?
seed: 42
duration: 5m
sample_every: 1s

cluster:
  racks: 4
  machines_per_rack: 5
  machine: {cores: 8, memory: 32GiB, disks: 4, disk: hdd-2tb, nic: 10Gbit/s}
  network: {kind: tree, oversubscription: 4}
  clients: {machines: 1}

pangu:
  dataset: {bytes: 20GB, file_size: 1GiB}

fuxi:
  schedule:
    groups: [{name: reports, minimum: 60%}, {name: others, minimum: 40%}]     # each may borrow what the other leaves

load:
  - kind: fuxi-jobs
    name: count
    arrival: {kind: poisson, rate: 2/min}
    stop: 3m
    jobs:
      - kind: mapreduce
        name: words
        group: reports
        map:
          input: {files: /dataset/*, split: 64MiB}
          resources: {cpu: 1, memory: 2GiB}
          rate: 40MB/s
          output: {ratio: 0.05}
        reduce:
          instances: 20
          resources: {cpu: 1, memory: 2GiB}
          rate: 40MB/s
          output: {to: pangu, ratio: 0.2}

faults:
  - {kind: machine-crash, at: 1m, duration: 1m, target: {role: fuxi.tubo, mode: one}}

expect:
  - fuxi.jobs_failed_count == 0
  - fuxi.jobs_unaccounted_count == 0
