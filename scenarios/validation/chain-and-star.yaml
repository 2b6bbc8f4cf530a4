# yaml-language-server: $schema=../feitian.schema.json
name: chain-and-star
question: Does a chain of replicas take the time of one transfer, and a star that of all?
description: >-
  Appends of 1 MB to three replicas over NICs of 100 Mbit/s. In a chain, each replica sends the bytes on as they come:
  ordinary files. In a star, the client sends them to each: log files.
seed: 42
duration: 2m
warmup: 10s

cluster:
  racks: 4
  machines_per_rack: 1
  machine: {disks: 1, disk: ssd-1tb, nic: 100Mbit/s}

pangu: {}

load:
  - {kind: online, mix: {append: 1, append_size: 1MB}, appends_to: file, processes: 1, clients: 1, think: 1s}

validation:
  source: "Ghemawat et al., The Google File System, SOSP 2003, sec. 3.2: B/T + RL; T = 100 Mbit/s, L far below 1 ms"
  quantities:
    - quantity: 1 MB to three replicas in a chain
      class: analytic
      metric: pangu.append_latency_s.mean
      published: 80ms
      tolerance: 5%
      source: '"1 MB can ideally be distributed in about 80 ms"'
    - quantity: 1 MB to three replicas in a star
      class: analytic
      metric: pangu.append_latency_s.mean
      given: {"load[0].appends_to": log, pangu.log_file.slow_after: 2s}
      published: 240ms
      tolerance: 5%
      source: "R B/T: the client's card sends every byte three times"
