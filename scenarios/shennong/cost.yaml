# yaml-language-server: $schema=../feitian.schema.json
name: cost
question: What does monitoring cost, from 50 to 5,000 machines?
description: >-
  Nothing happens but monitoring, with the comparison rules of detection.yaml. `feitian sweep
  scenarios/shennong/cost.yaml` shows the CPU time that each machine spends on it, the bytes that it puts on the
  network, and how old a sample is when it arrives.
seed: 1
duration: 10m
warmup: 1m
sample_every: 1m

cluster:
  racks: 5
  machines_per_rack: 10
  machine: {cores: 16, memory: 64GiB, disks: 4, disk: hdd-2tb, nic: 10Gbit/s}

pangu: {}

shennong:
  inspect: 15s
  period: 15s
  rules:
    - {name: machine-silent, kind: absence, metric: machine.cpu_busy_ratio, above: 1m}
    - {name: process-down, kind: threshold, metric: process.up, below: 0.5}
    - {name: disk-errors, kind: threshold, metric: disk.errors_count, aggregate: sum, above: 0.5}
    - {name: disk-full, kind: threshold, metric: disk.used_ratio, above: 90%}
    - {name: disk-above-peers, kind: peers, metric: disk.latency_s, above: 3, for: 1m}
    - {name: answers-above-peers, kind: peers, metric: process.answer_s, above: 4, for: 1m}
    - {name: cores-above-peers, kind: peers, metric: process.cpu_cores, above: 20, for: 1m}
    - {name: memory-grows, kind: rate, metric: process.memory_bytes, above: 1MB/s, for: 2m}
    - {name: resent-above-past, kind: baseline, metric: machine.resent_ratio, above: 6, signed: true}
    - {name: clock-beside-monitor, kind: threshold, metric: machine.clock_offset_s, above: 20ms}

expect:
  - shennong.cpu_per_machine_cores < 0.001
  - shennong.sent_bytes_per_s < 100MB/s
  - shennong.delivery_delay_s < 1s
  - shennong.alarms_count == 0

sweep:
  cluster.racks: [5, 20, 100, 500]
