# yaml-language-server: $schema=../feitian.schema.json
name: replica-selection
question: Does reading from the replica with the fewest outstanding requests shorten the tail when one server is slow?
description: >-
  The disk of one of twelve servers is five times slower, so its twelfth of the reads keeps it nearly always busy. The
  built-in policy sends them there regardless. least_outstanding.py, a replica selection plug-in, sees its requests pile up
  and prefers the other replicas. `feitian compare scenarios/plugins/replica-selection.yaml` shows both. A client sees
  only its own requests, so the gain shrinks if the same load comes from more clients.
seed: 42
runs: 3
duration: 15s
warmup: 5s

cluster:
  racks: 12
  machines_per_rack: 1
  machine: {disks: 1, disk: hdd-2tb, nic: 10Gbit/s}
  clients: {machines: 1}

pangu:
  dataset: {bytes: 50GB, file_size: 64MiB}
  client: {replica_selection: "least_outstanding.py:LeastOutstanding"}

load:
  - {kind: read, read_size: 64KiB, arrival: {kind: poisson, rate: 200/s}}

faults:
  - {kind: disk-slow, at: 1s, factor: 5, target: {machine: r11/m0}}

show: [pangu.read_latency_s.p50, pangu.read_latency_s.p99]

expect:
  - pangu.operations_failed_count == 0

sweep:
  pangu.client.replica_selection: [nearest, "least_outstanding.py:LeastOutstanding"]
