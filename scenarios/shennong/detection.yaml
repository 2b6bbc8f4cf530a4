# yaml-language-server: $schema=../feitian.schema.json
name: detection
question: Which faults does monitoring notice, how soon, and how often is it wrong, with fixed limits and with comparisons?
description: >-
  Forty machines serve online services for two hours, with two peaks and a rolling restart. Faults of eighteen kinds
  are injected repeatedly, each with a random severity: a disk is twice or fifty times slower. Rules for what is silent or
  fails are the same in both sets. For what is slow, full or wrong, one set has fixed limits, and the other compares
  disks, processes and machines with each other and with their past. `feitian compare
  scenarios/shennong/detection.yaml` has both for each kind of fault. The limits were chosen with seed 1, which is not
  used here.
seed: 2
duration: 2h
warmup: 10m
sample_every: 5m

cluster:
  racks: 8
  machines_per_rack: 5
  machine: {cores: 16, memory: 64GiB, disks: 1, disk: hdd-2tb, nic: 10Gbit/s}
  clients: {machines: 4}

nuwa: {servers: 3}

pangu:
  placement: rack-spread
  dataset: {bytes: 100GB, file_size: 1GiB}
  request: {read_cost: 10ms}

load:
  - {kind: online, name: all-day, mix: &mix {append: 0.6, read: 0.4}, processes: 48, arrival: {kind: poisson, rate: 1.5/s}}
  - {kind: online, name: first-peak, mix: *mix, processes: 48, start: 20m, stop: 45m, arrival: {kind: poisson, rate: 2/s}}
  - {kind: online, name: second-peak, mix: *mix, processes: 48, start: 70m, stop: 95m, arrival: {kind: poisson, rate: 4/s}}

shennong:
  inspect: 15s
  period: 30s
  rules:
    # Silence and errors are detected directly.
    - {name: rack-silent, kind: absence, metric: machine.cpu_busy_ratio, above: 1m, group: rack, share: 80%, inhibits: [machine-silent, process-down], detects: [rack-power-loss, switch-loss]}
    - {name: machine-silent, kind: absence, metric: machine.cpu_busy_ratio, above: 1m, inhibits: [process-down], detects: [machine-crash]}
    - {name: process-down, kind: threshold, metric: process.up, below: 0.5, detects: [process-kill]}
    - {name: process-stuck, kind: threshold, metric: process.responding, below: 0.5, detects: [process-pause]}
    - {name: disk-stuck, kind: threshold, metric: disk.waiting_s, above: 5s, detects: [disk-hang]}
    - {name: disk-errors, kind: threshold, metric: disk.errors_count, aggregate: sum, above: 0.5, detects: [disk-fail, disk-io-error]}
    - {name: disk-full, kind: threshold, metric: disk.used_ratio, above: 90%, detects: [disk-full]}

    - {rule_set: fixed-limits, name: disk-above-limit, kind: threshold, metric: disk.latency_s, above: 50ms, for: 1m, detects: [disk-slow]}
    - {rule_set: fixed-limits, name: answers-above-limit, kind: threshold, metric: process.answer_s, above: 100ms, for: 1m, detects: [process-slow]}
    - {rule_set: fixed-limits, name: cores-above-limit, kind: threshold, metric: machine.cpu_busy_ratio, above: 80%, for: 1m, detects: [process-runaway]}
    - {rule_set: fixed-limits, name: memory-above-limit, kind: threshold, metric: machine.memory_used_ratio, above: 80%, detects: [memory-leak]}
    - {rule_set: fixed-limits, name: resent-above-limit, kind: threshold, metric: machine.resent_ratio, above: 5%, for: 30s, detects: [network-loss]}
    - {rule_set: fixed-limits, name: machine-below-limit, kind: threshold, metric: machine.slowdown_ratio, above: 5, for: 1m, detects: [machine-slow]}
    - {rule_set: fixed-limits, name: clock-ahead, kind: threshold, metric: machine.clock_offset_s, above: 500ms, detects: [clock-skew, clock-drift]}
    - {rule_set: fixed-limits, name: samples-half-a-second-late, kind: threshold, metric: machine.clock_offset_s, below: -500ms, detects: [network-delay, clock-skew, clock-drift]}

    - {rule_set: comparisons, name: disk-above-peers, kind: peers, metric: disk.latency_s, above: 3, for: 1m, detects: [disk-slow]}
    - {rule_set: comparisons, name: answers-above-peers, kind: peers, metric: process.answer_s, where: pangu.chunkserver, above: 2, period: 2m, for: 2m, detects: [process-slow]}
    - {rule_set: comparisons, name: cores-above-peers, kind: peers, metric: process.cpu_cores, above: 20, for: 1m, detects: [process-runaway]}
    - {rule_set: comparisons, name: memory-grows, kind: rate, metric: process.memory_bytes, above: 1MB/s, for: 2m, detects: [memory-leak]}
    - {rule_set: comparisons, name: resent-above-peers, kind: peers, metric: machine.resent_ratio, above: 8, period: 1m, for: 1m, detects: [network-loss]}
    - {rule_set: comparisons, name: machine-below-peers, kind: peers, metric: machine.slowdown_ratio, above: 1.5, for: 1m, detects: [machine-slow]}
    - {rule_set: comparisons, name: samples-late, kind: threshold, metric: machine.clock_offset_s, below: -20ms, for: 30s, detects: [network-delay, clock-skew, clock-drift]}
    - {rule_set: comparisons, name: clock-beside-monitor, kind: threshold, metric: machine.clock_offset_s, above: 20ms, for: 30s, detects: [clock-skew, clock-drift]}
  rule_set: fixed-limits

# Single parts fail in the racks without masters, so that each fault is seen by itself and not by an outage of the platform.
x-one: &one {role: pangu.chunkserver, rack: [r3, r4, r5, r6, r7], mode: one}

faults:
  - {kind: machine-crash, every: 25m, jitter: 24m, until: 110m, duration: 8m, target: *one}
  - {kind: machine-slow, every: 25m, jitter: 24m, until: 110m, factor: {between: [2, 50]}, duration: 8m, target: *one}
  - {kind: process-kill, every: 25m, jitter: 24m, until: 110m, restart_after: 3m, target: *one}
  - {kind: process-pause, every: 25m, jitter: 24m, until: 110m, duration: {kind: uniform, low: 5s, high: 3m}, target: *one}
  - {kind: process-slow, every: 25m, jitter: 24m, until: 110m, factor: {between: [2, 50]}, duration: 8m, target: *one}
  - {kind: process-runaway, every: 25m, jitter: 24m, until: 110m, cores: 8, duration: 8m, target: *one}
  - {kind: memory-leak, every: 25m, jitter: 24m, until: 110m, leak_rate: {between: [1MB/s, 100MB/s]}, duration: 12m, target: *one}
  - {kind: disk-slow, every: 25m, jitter: 24m, until: 110m, factor: {between: [2, 50]}, duration: 8m, target: *one}
  - {kind: disk-hang, every: 25m, jitter: 24m, until: 110m, duration: {kind: uniform, low: 10s, high: 5m}, target: *one}
  - {kind: disk-io-error, every: 25m, jitter: 24m, until: 110m, share: {between: [1%, 50%]}, duration: 8m, target: *one}
  - {kind: disk-full, every: 25m, jitter: 24m, until: 110m, duration: 8m, target: *one}
  - {kind: disk-fail, every: 25m, jitter: 24m, until: 110m, replace_after: 15m, target: *one}
  - {kind: network-loss, every: 25m, jitter: 24m, until: 110m, loss: {between: [1%, 50%]}, duration: 8m, target: *one}
  - {kind: network-delay, every: 25m, jitter: 24m, until: 110m, delay: {between: [1ms, 500ms]}, duration: 8m, target: *one}
  - {kind: clock-skew, every: 25m, jitter: 24m, until: 110m, offset: {between: [10ms, 10s]}, duration: 8m, target: *one}
  - {kind: clock-drift, every: 25m, jitter: 24m, until: 110m, ppm: {between: [20, 10000]}, duration: 12m, target: *one}
  - {kind: rack-power-loss, every: 50m, jitter: 49m, until: 110m, duration: 5m, target: {rack: "r*", mode: one}}
  - {kind: switch-loss, every: 50m, jitter: 49m, until: 110m, duration: 5m, target: {switch: "r*/switch", mode: one}}
  - {kind: operator-rolling-restart, at: 50m, pause: 20s, target: {role: pangu.chunkserver, mode: all}}

expect:
  - shennong.recall_ratio[machine-crash] == 1
  - shennong.recall_ratio[rack-power-loss] == 1
  - shennong.false_alarms_per_machine_day < 20

sweep:
  shennong.rule_set: [fixed-limits, comparisons]
