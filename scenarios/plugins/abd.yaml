# yaml-language-server: $schema=../feitian.schema.json
name: abd
question: Do registers on majorities (ABD) stay linearizable under faults, and does a read need its write-back?
description: >-
  abd.py has the replicas and the load, whose model judges every read and write. Two of the three replicas are a majority, so
  no operation fails while one is down. `feitian check` passes; with load[0].writes_back=false, it finds a stale read.
seed: 1
duration: 10s

cluster:
  racks: 3
  machines_per_rack: 1
  machine: {disks: 1, disk: ssd-1tb}

load:
  - {kind: "abd.py:Registers", name: kv, arrival: {kind: poisson, rate: 100/s}, stop: 4s}

faults:
  - {kind: process-kill, at: 1s, restart_after: 2s, target: {role: plugin.replica, machine: r1/m0}}

check: {}

expect:
  - workloads.operations_failed_count[write] == 0
  - workloads.operations_failed_count[read] == 0
