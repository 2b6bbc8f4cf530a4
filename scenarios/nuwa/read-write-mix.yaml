# yaml-language-server: $schema=../feitian.schema.json
name: read-write-mix
question: How does Nuwa's throughput depend on the number of servers and on the share of reads?
description: Clients with ten operations in flight each keep every server busy. Reads add up over servers; writes all go through one leader.
seed: 42
duration: 450ms
warmup: 300ms
sample_every: 150ms

cluster:
  racks: 9
  machines_per_rack: 2
  machine: {cores: 4, disks: 2, disk: ssd-1tb, nic: 10Gbit/s}
  clients: {machines: 20}

nuwa: {servers: 5}

load:
  - {kind: nuwa, name: mix, ratios: {get: 1, put: 0}, clients: 60, outstanding: 5}

sweep:
  nuwa.servers: [3, 5]
  "load[0].ratios": [{get: 1}, {get: 0.5, put: 0.5}, {get: 0, put: 1}]
