# yaml-language-server: $schema=../feitian.schema.json
name: oss-steady
question: How long do reads and writes of small and of large objects take, and how much space do overwritten ones hold?
description: >-
  Four servers on different racks keep the index in tables of OTS and the bytes in files of Pangu. Most objects are small:
  half have less than 12 kB, one in a hundred more than 500 kB. A second load moves objects of 20 MB, which go in parts.
  Writes go to the same few hundred objects, so old bytes are left in shared files, until these are rewritten.
seed: 11
duration: 70s
sample_every: 1s
warmup: 20s

cluster:
  racks: 4
  machines_per_rack: 4
  machine: {cores: 16, memory: 64GiB, disks: 4, disk: ssd-1tb, nic: 10Gbit/s}
  clients: {machines: 4}

pangu: {}
fuxi: {}
ots: {workers: 4}
oss: {servers: 4, shared_file: 8MiB}

load:
  - kind: objects
    name: pages
    arrival: {kind: poisson, rate: 100/s}
    size: {kind: lognormal, median: 12kB, sigma: 1.6}
    objects: 1000
    new_objects: 300
    popularity: {kind: zipf, exponent: 0.9}
    ratios: {get: 70, put: 20, head: 4, list: 2, delete: 4}
  - {kind: objects, name: films, arrival: {kind: poisson, rate: 2/s}, size: 20MB, objects: 10, ratios: {get: 80, put: 20}}

expect:
  - oss.available_ratio == 1
  - oss.get_small_latency_s.p99 < 50ms
  - oss.put_small_latency_s.p99 < 100ms
  - oss.stored_ratio < 2.5
