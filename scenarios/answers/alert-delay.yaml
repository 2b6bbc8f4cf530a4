# yaml-language-server: $schema=../feitian.schema.json
name: alert-delay
question: 'How long does an alert take to fire, with a scrape every 20 s, an evaluation every minute, and "for" one minute?'
description: >-
  A gauge jumps over its limit at a random time. The calculation is in docs/how-to/worked-answers.md.
duration: 7h
cluster: {racks: 3, machines_per_rack: 2, machine: {disks: 1}}
nuwa: {servers: 3}
shennong:
  inspect: 20s
  period: 1m
  rules:   # a gauge that jumps over its limit; Prometheus evaluates the latest sample
    - {name: high, kind: threshold, metric: disk.used_ratio, above: 90%, aggregate: last, for: 1m, detects: [disk-full]}
faults:
  - {kind: disk-full, every: 12m, jitter: 1m, until: 410m, duration: 4m, target: {disk: "r*/m1/d0", mode: one}}
show: [shennong.detect_s.mean]
expect:
  - shennong.detect_s.mean >= 75s
  - shennong.detect_s.mean <= 125s
