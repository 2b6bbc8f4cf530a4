# yaml-language-server: $schema=../feitian.schema.json
name: fresh-deploy
question: How long does it take from bare machines to the first file, and which part of the platform takes how much of it?
description: >-
  A hundred machines have an operating system and Dayu's node daemon, and nothing else. All packages are on one of them. Dayu
  deploys the platform to the machines, module by module: each package spreads from machine to machine, then the processes
  of its roles start. Tenants try to write files from the beginning, so their first operations wait for the platform.
seed: 42
duration: 3m
sample_every: 5s

cluster:
  racks: 10
  machines_per_rack: 10
  machine: {cores: 16, memory: 64GiB, disks: 2, disk: ssd-1tb, nic: 10Gbit/s}
  clients: {machines: 2}

pangu: {}
fuxi: {}
shennong: {}
dayu: {bare: true}

load:
  - {kind: write, name: uploads, file_size: 64MiB, arrival: {kind: poisson, rate: 2/s}}
  - kind: fuxi-jobs
    name: jobs
    start: 2m
    arrival: {kind: poisson, rate: 4/min}
    jobs:
      - {kind: wordcount, maps: 10, reduces: 2, time: 10s}

expected_warnings:
  # Shennong is only deployed here; it has nothing to watch for.
  - no alarm can fire

expect:
  - dayu.first_file_s < 1m
  - dayu.rollout_s.max < 2m
  # The phases, one after the other.
  - dayu.phase_s[nuwa] < 20s
  - dayu.phase_s[zhongkui] < 20s
  - dayu.phase_s[pangu] < 20s
  - dayu.phase_s[fuxi] < 20s
  - dayu.phase_s[shennong] < 20s
