# yaml-language-server: $schema=../feitian.schema.json
name: two-gangs
question: When are two gangs of 13 cores done on three machines of 8 cores?
description: >-
  Each job runs for 395 s, and the second arrives 30 s after the first. The calculation is in docs/how-to/worked-
  answers.md.
duration: 20m
cluster: {racks: 1, machines_per_rack: 3, machine: {cores: 8}}
fuxi:
  resources: {reserved_cores: 0.09}   # 7.91 allocatable
load:
  - kind: fuxi-jobs
    arrival: {kind: constant, rate: 2/min}
    limit: 2
    jobs:
      - name: training
        tasks:
          train: {instances: 13, gang: true, time: 395s, resources: {cpu: 1}}
show: [fuxi.makespan_s]
expect:
  - fuxi.makespan_s >= 790s
  - fuxi.makespan_s <= 830s
