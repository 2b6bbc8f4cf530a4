# yaml-language-server: $schema=../feitian.schema.json
name: false-alarms
question: How much sooner does a shorter timeout detect a dead machine, and how many false alarms does that cost?
description: Machines crash now and then. Once a minute, the agent of a healthy machine stalls, for 20 s on average.
duration: 30m
runs: 3
cluster: {racks: 3, machines_per_rack: 3, machine: {disks: 1}}
nuwa: {servers: 1}
shennong:
  inspect: 5s
  period: 5s
  rules: [{name: silent, kind: absence, metric: machine.cpu_busy_ratio, above: 10s, detects: [machine-crash]}]
faults:
  - {kind: machine-crash, every: 5m, jitter: 1m, until: 27m, duration: 2m, target: {machine: "r*/m2", mode: one}}
  - {kind: process-pause, every: 1m, jitter: 5s, duration: {kind: exponential, mean: 20s},
     target: {role: shennong.agent, machine: "r*/m1", mode: one}}
show: [shennong.detect_s.mean, shennong.false_alarms_per_machine_day]
sweep:
  shennong.rules[0].above: [10s, 20s, 40s, 60s]
variant_names: {10s: timeout 10 s, 20s: timeout 20 s, 40s: timeout 40 s, 60s: timeout 60 s}
expect:
  - shennong.recall_ratio == 1
  - shennong.detect_s.mean > 7s   # The timeout, plus or minus 2.5 s.
  - shennong.detect_s.mean < 63s
