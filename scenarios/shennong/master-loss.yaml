# yaml-language-server: $schema=../feitian.schema.json
name: master-loss
question: How long is monitoring blind when its own master, its monitor and the machine of both are lost?
description: >-
  Agents register again with the next master, and every subscription is restored exactly once. Meanwhile samples keep
  flowing from the agents to the monitor, which needs the master only for what is new. When the monitor is lost, the next
  one keeps the alarms that were firing. A disk that is slow from before the first loss until after the last one is the
  test: its alarm is raised once.
seed: 5
duration: 15m
sample_every: 1m

cluster:
  racks: 5
  machines_per_rack: 6
  machine: {cores: 16, memory: 64GiB, disks: 1, disk: hdd-2tb, nic: 10Gbit/s}
  clients: {machines: 2}

nuwa: {servers: 3}

pangu:
  placement: rack-spread
  dataset: {bytes: 20GB, file_size: 1GiB}

load:
  - {kind: online, name: users, mix: {append: 0.6, read: 0.4}, processes: 32, arrival: {kind: poisson, rate: 5/s}}

shennong:
  inspect: 5s
  period: 10s
  rules:
    - {name: machine-silent, kind: absence, metric: machine.cpu_busy_ratio, above: 20s, inhibits: [process-down], detects: [machine-crash]}
    - {name: process-down, kind: threshold, metric: process.up, below: 0.5, detects: [process-kill]}
    - {name: slow-disk, kind: peers, metric: disk.latency_s, above: 5, for: 20s, detects: [disk-slow]}

faults:
  - {kind: disk-slow, at: 1m, factor: 50, duration: 13m, target: {disk: r2/m1/d0}}
  - {kind: process-kill, name: master-killed, at: 3m, restart_after: 1m, target: {leader: shennong.master}}
  - {kind: process-kill, name: monitor-killed, at: 5m, restart_after: 1m, target: {leader: shennong.monitor}}
  - {kind: machine-crash, name: master-crashed, at: 7m, duration: 1m, target: {leader: shennong.master}}
  - {kind: machine-crash, name: monitor-crashed, at: 10m, duration: 1m, target: {leader: shennong.monitor}}

expect:
  - shennong.recall_ratio == 1
  - shennong.precision_ratio == 1
  - shennong.alarms_count[disk-slow] == 1
