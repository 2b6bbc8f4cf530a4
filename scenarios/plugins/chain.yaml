# yaml-language-server: $schema=../feitian.schema.json
name: chain
question: What do the clients of chain replication see while the middle server is down?
description: >-
  chain.py has the servers and the load. The chain is fixed, so all writes fail while one server is down: about half of the
  200 requests in those 2 s. The tail continues to serve reads. With load[0].syncs=false, `feitian check` finds a lost write.
seed: 1
duration: 10s

cluster:
  racks: 3
  machines_per_rack: 1
  machine: {disks: 1, disk: ssd-1tb}
  clients: {machines: 1}

load:
  - {kind: "chain.py:Chain", name: kv, arrival: {kind: poisson, rate: 100/s}}

faults:
  - {kind: machine-crash, at: 4s, duration: 2s, target: {role: plugin.node, machine: r1/m0}}

check: {}

expect:
  - workloads.custom_failed_count >= 60
  - workloads.custom_failed_count <= 140
