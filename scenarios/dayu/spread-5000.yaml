# yaml-language-server: $schema=../feitian.schema.json
name: spread-5000
question: Does a package still spread in nearly the shortest possible time when 5,000 machines want it?
description: >-
  As `spread.yaml`, on 125 racks of 40 machines.
seed: 42
duration: 10s
sample_every: 10s

cluster:
  racks: 125
  machines_per_rack: 40
  machine: {disks: 1, disk: ssd-1tb, nic: 1Gbit/s}

dayu:
  servers: 1
  unpack: {ratio: 0}
  strategy: {allow_outage: true}
  releases:
    - {module: kuafu, version: '1.1', size: 400MB}
  commands:
    - {kind: upgrade, at: 1s, versions: {kuafu: '1.1'}}
    - {kind: stop, at: 2s}

expect:
  - dayu.spread_over_optimal_ratio >= 1
  - dayu.spread_over_optimal_ratio < 1.2
