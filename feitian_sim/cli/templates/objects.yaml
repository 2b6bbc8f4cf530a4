# yaml-language-server: $schema=./feitian.schema.json
name: objects
question: How long do reads and writes of objects take while one of the store's servers is down?
seed: 42
duration: 60s
sample_every: 1s
warmup: 15s

cluster:
  racks: 4
  machines_per_rack: 3
  machine: {cores: 8, memory: 32GiB, disks: 2, disk: ssd-1tb, nic: 10Gbit/s}
  clients: {machines: 2}

pangu: {}      # keeps the bytes
fuxi: {}       # runs the workers of the table service
ots: {}        # keeps the index
oss: {servers: 4}

load:
  - kind: objects
    arrival: {kind: poisson, rate: 60/s}
    size: {kind: lognormal, median: 12kB, sigma: 1.6}
    objects: 300
    ratios: {get: 75, put: 20, list: 5}

faults:
  - {kind: process-kill, at: 30s, restart_after: 15s, target: {role: oss.server, mode: one}}

expect:
  - oss.get_latency_s.p95 < 50ms
