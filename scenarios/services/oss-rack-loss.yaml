# yaml-language-server: $schema=../feitian.schema.json
name: oss-rack-loss
question: What do clients of the object store feel when a rack with a server of each service loses power for a minute?
description: >-
  The rack has the leaders of Pangu, Fuxi and Nuwa, a server of OSS, and the worker of OTS that serves the index. First the
  leaders are replaced, then Fuxi waits for the worker's lease, and another worker serves the index from its log. Meanwhile
  requests wait, and are retried at other servers: none fails, and nothing that was acknowledged is lost.
seed: 12
duration: 120s
sample_every: 1s
warmup: 20s

cluster:
  racks: 5
  machines_per_rack: 3
  machine: {cores: 16, memory: 64GiB, disks: 4, disk: ssd-1tb, nic: 10Gbit/s}
  clients: {machines: 4}

pangu: {}
fuxi: {}
ots: {workers: 5}
oss: {servers: 5, shared_file: 8MiB}

load:
  - kind: objects
    name: pages
    clients: 16
    think: {kind: exponential, mean: 200ms}
    size: {kind: lognormal, median: 12kB, sigma: 1.6}
    objects: 500
    ratios: {get: 70, put: 30}

faults:
  - {kind: rack-power-loss, at: 40s, duration: 60s, target: {rack: r0}}

expect:
  - pangu.acknowledged_lost_count == 0
  - oss.operations_failed_count == 0
  - oss.latency_s.max < 45s
