# yaml-language-server: $schema=./feitian.schema.json
name: monitoring
question: How soon is a slow disk noticed, beside a machine that crashes, and how often is monitoring wrong?
seed: 42
duration: 10m
sample_every: 1m

cluster:
  racks: 5
  machines_per_rack: 4
  machine: {cores: 16, memory: 64GiB, disks: 1, disk: hdd-2tb, nic: 10Gbit/s}
  clients: {machines: 2}

pangu: {dataset: {bytes: 20GB, file_size: 1GiB}}

load:
  - {kind: online, name: users, mix: {append: 0.6, read: 0.4}, processes: 64, arrival: {kind: poisson, rate: 20/s}}

shennong:
  inspect: 5s
  period: 10s
  rules:
    # `feitian explain shennong.rules` lists the kinds of rules; detects: the faults that a rule should find. Clients soon
    # avoid a slow disk, and then it shows nothing any more: an alarm with a `for` delay comes too late.
    - {name: machine-silent, kind: absence, metric: machine.cpu_busy_ratio, above: 20s, detects: [machine-crash]}
    - {name: slow-disk, kind: peers, metric: disk.latency_s, above: 3, detects: [disk-slow]}

faults:
  # Each injection draws how much slower the disk is.
  - {kind: disk-slow, every: 2m, duration: 1m, factor: {between: [10, 50]}, target: {disk: "r*/m*/d0", mode: one}}
  - {kind: machine-crash, at: 5m, duration: 1m, target: {machine: r3/m2}}

expect:
  - shennong.detect_s[disk-slow].p50 < 2m
  - shennong.recall_ratio[machine-crash] == 1
  - shennong.false_alarms_per_machine_day < 10
