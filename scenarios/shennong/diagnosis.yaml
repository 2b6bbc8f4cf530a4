# yaml-language-server: $schema=../feitian.schema.json
name: diagnosis
question: When a switch, a rack, a master or a disk fails, which part does monitoring name first?
description: >-
  One fault after another, each of which raises alarms for many parts: a switch silences its rack, a rack loses power, the
  only master of the file system dies, and a disk becomes so slow that its server does, too. Once the alarms have settled,
  the analysis service names the parts whose failure explains them (shennong.diagnosed). A rack stands for its switch and
  its power: nobody outside can tell which of the two has failed.
seed: 3
duration: 24m
sample_every: 1m

cluster:
  racks: 5
  machines_per_rack: 4
  machine: {cores: 16, memory: 64GiB, disks: 1, disk: hdd-2tb, nic: 10Gbit/s}
  clients: {machines: 2}

nuwa: {servers: 3}

pangu:
  masters: 1
  placement: rack-spread
  dataset: {bytes: 20GB, file_size: 1GiB}

load:
  - {kind: online, name: users, mix: {append: 0.6, read: 0.4}, processes: 32, arrival: {kind: poisson, rate: 5/s}}

shennong:
  inspect: 5s
  period: 10s
  rules:
    - {name: machine-silent, kind: absence, metric: machine.cpu_busy_ratio, above: 20s, detects: [switch-loss, rack-power-loss]}
    - {name: process-silent, kind: absence, metric: process.up, above: 20s, detects: [switch-loss, rack-power-loss]}
    - {name: process-down, kind: threshold, metric: process.up, below: 0.5, detects: [process-kill]}
    - {name: slow-disk, kind: peers, metric: disk.latency_s, above: 5, for: 20s, detects: [disk-slow]}
    - {name: slow-answers, kind: peers, metric: process.answer_s, where: pangu.chunkserver, above: 5, for: 20s, detects: [disk-slow]}

faults:
  - {kind: switch-loss, at: 2m, duration: 2m, target: {switch: r3/switch}}
  - {kind: rack-power-loss, at: 8m, duration: 2m, target: {rack: r4}}
  - {kind: process-kill, at: 14m, restart_after: 2m, target: {leader: pangu.master}}
  - {kind: disk-slow, at: 19m, factor: 50, duration: 3m, target: {disk: r2/m1/d0}}

expect:
  - shennong.recall_ratio == 1
  - shennong.root_cause_top1_ratio == 1
