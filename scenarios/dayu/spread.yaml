# yaml-language-server: $schema=../feitian.schema.json
name: spread
question: How long does a package take from one machine to all others, with and without peer-to-peer distribution?
description: >-
  One machine has a package of 400 MB, and all others want it at the same instant. With `peers`, each machine forwards the
  pieces that it has; without, the source sends everything itself. `feitian sweep scenarios/dayu/spread.yaml` draws both
  against the number of machines. No algorithm can be faster than dayu.spread_over_optimal_ratio = 1. For 5,000 machines,
  use `feitian run` with `--set cluster.racks=125 --set cluster.machines_per_rack=40 --set duration=1m`.
seed: 42
duration: 1h
sample_every: 1m

cluster:
  racks: 1
  machines_per_rack: 10
  machine: {disks: 1, disk: ssd-1tb, nic: 1Gbit/s}

dayu:
  servers: 1
  unpack: {ratio: 0}
  strategy: {allow_outage: true}
  releases:
    - {module: kuafu, version: '1.1', size: 400MB}
  commands:
    - {kind: upgrade, at: 1s, versions: {kuafu: '1.1'}}
    # Only the package is of interest. It still comes to all machines, but no process is restarted.
    - {kind: stop, at: 2s}

expect:
  - dayu.package_fetch_s.max < 1h
  # Nothing can be faster.
  - dayu.spread_over_optimal_ratio >= 1

sweep:
  cluster.machines_per_rack: [10, 30, 100]
  dayu.spread.peers: [true, false]
