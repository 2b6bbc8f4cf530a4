# yaml-language-server: $schema=../feitian.schema.json
name: paxos-made-live
question: Does group commit make many workers as much faster than one as it did in Chubby's replicated log?
description: >-
  Chandra, Griesemer, Redstone, "Paxos made live", PODC 2007, table 1: five replicas, workers that each create a file of 5
  bytes and wait for it. Two costs are fitted: the time of a sync to one worker, who waits for little else, and the leader's
  time for each operation to twenty workers, who keep it busy. What ten reach follows: most of their operations wait for
  one sync in progress and for their own.
seed: 42
duration: 12s
warmup: 2s

cluster:
  racks: 5
  machines_per_rack: 2
  machine: {cores: 1, memory: 4GiB, disks: 2, disk: {capacity: 80GB, seek: 0s, sync_latency: 9400us}, nic: 1Gbit/s}
  clients: {machines: 5, nic: 1Gbit/s}

nuwa:
  servers: 5
  log: {propose_cpu: 1550us, window: 64}

load:
  - {kind: nuwa, name: workers, ratios: {create: 1}, value_size: 5B, files: 1, clients: 1}

calibrated: [cluster.machine.disk.sync_latency, nuwa.log.propose_cpu]

validation:
  source: Chandra, Griesemer, Redstone, "Paxos made live", PODC 2007, table 1
  quantities:
    - quantity: files created per second by one worker
      class: calibrated
      metric: nuwa.writes_per_s
      published: 91
      tolerance: 5%
      source: PODC 2007, table 1
    - quantity: files created per second by ten workers
      class: prediction
      metric: nuwa.writes_per_s
      given: {"load[0].clients": 10}
      published: 490
      tolerance: 10%
      source: PODC 2007, table 1
    - quantity: files created per second by twenty workers
      class: calibrated
      metric: nuwa.writes_per_s
      given: {"load[0].clients": 20}
      published: 640
      tolerance: 5%
      source: PODC 2007, table 1
