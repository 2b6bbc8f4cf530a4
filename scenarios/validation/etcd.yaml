# yaml-language-server: $schema=../feitian.schema.json
name: etcd
question: Given the cost of a local read, are linearizable reads and writes as fast as in etcd on cloud machines?
description: >-
  etcd 3.2 on three machines of Google Compute Engine with 8 vCPUs, 16 GB and an SSD, which is a network volume. Values have
  256 bytes. The load is one client, or 1,000 clients on 100 connections. Their machine with 16 vCPUs is two machines with 8
  here. The NICs of 16 Gbit/s and the volume's preset are assumptions. Two of the seven rates are fitted, chosen before the
  runs: the local (serializable) reads, which are little more than a call, set the network's latency and the CPU time of a
  message. The published mean latencies are left out, since in a closed load they largely repeat the rates.
seed: 42
duration: 300ms
warmup: 100ms
sample_every: 100ms

cluster:
  racks: 3
  machines_per_rack: 1
  machine: {cores: 8, memory: 16GB, disks: 1, disk: cloud-ssd-1tb, nic: 16Gbit/s}
  network: {kind: tree, latency: {nic: 43us}}
  clients: {machines: 2}

kuafu: {cpu_per_message: 43us}

nuwa: {servers: 3}

# The first session is connected to the leader, so one session stands for all connections to the leader.
load:
  - {kind: nuwa, ratios: {get: 1}, clients: 1, value_size: 256B}

calibrated: [kuafu.cpu_per_message, cluster.network.latency.nic]

validation:
  source: etcd documentation, operations guide, "Performance" (etcd 3.2)
  quick: false
  quantities:
    - quantity: local reads of 1 client
      class: calibrated
      metric: nuwa.reads_per_s
      given: {"load[0].ratios": {get: 1}, duration: 1s}
      published: 2909
      tolerance: 10%
      source: table of reads
    - quantity: local reads of 1,000 clients
      class: calibrated
      metric: nuwa.reads_per_s
      given: {"load[0].ratios": {get: 1}, "load[0].clients": 100, "load[0].outstanding": 10}
      published: 185758
      tolerance: 10%
      source: table of reads
    - quantity: linearizable reads of 1 client
      class: prediction
      metric: nuwa.reads_per_s
      given: {"load[0].ratios": {get: 0, linearizable_read: 1}, duration: 1s}
      published: 1353
      tolerance: 25%
      source: table of reads
      known_gap:
        simulated: 2936
        reason: >-
          Nuwa's leader answers under its lease; etcd confirms its leadership with a quorum, which is a second round trip
    - quantity: linearizable reads of 1,000 clients
      class: prediction
      metric: nuwa.reads_per_s
      given: {"load[0].ratios": {get: 0, linearizable_read: 1}, "load[0].clients": 100, "load[0].outstanding": 10}
      published: 141578
      tolerance: 25%
      source: table of reads
      known_gap:
        simulated: 93020
        reason: >-
          Nuwa sends every such read to the leader, whose receiving threads are the limit; an etcd member asks the leader
          once for a batch of reads and answers them itself
    - quantity: writes of 1 client
      class: prediction
      metric: nuwa.writes_per_s
      given: {"load[0].ratios": {get: 0, put: 1}, duration: 1s}
      published: 583
      tolerance: 25%
      source: table of writes
    - quantity: writes of 1,000 clients
      class: prediction
      metric: nuwa.writes_per_s
      given: {"load[0].ratios": {get: 0, put: 1}, "load[0].clients": 100, "load[0].outstanding": 10}
      published: 50104
      tolerance: 25%
      source: table of writes
      known_gap:
        simulated: 80455
        reason: &apply >-
          applying a command costs nothing by default; etcd applies writes to its B+ tree in one thread, which is the
          likely limit. The preset etcd fits nuwa.apply_cpu to this rate
    - quantity: writes of 1,000 clients, all sent to the leader
      class: prediction
      metric: nuwa.writes_per_s
      given: {"load[0].ratios": {get: 0, put: 1}, "load[0].outstanding": 1000}
      published: 44341
      tolerance: 25%
      source: table of writes
      known_gap: {simulated: 81745, reason: *apply}
