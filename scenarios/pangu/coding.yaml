# yaml-language-server: $schema=../feitian.schema.json
name: coding
question: What do erasure codes save in space against three replicas, and what do they cost in repair and to readers?
description: >-
  The same data, load and failure under two schemes: `feitian compare scenarios/pangu/coding.yaml`. 300 TB fill the
  1.44 PB of 60 servers to 62.5 % with replicas-3 and to 31.3 % with rs-6-3. Add rs-10-4 (29.2 %) and lrc-12-2-2 (27.8 %) to
  the sweep for wider codes; the run is long enough for them too. A rack is lost for good, and the run lasts until every
  scheme has repaired. Reads of the missing pieces are decoded meanwhile. What a burst of four machines would destroy is
  counted from the layout (pangu.survey).
seed: 42
runs: 3
# The slowest repair is that of rs-10-4, which reads 210 TB to restore 21 TB. In 684 slots of 50 MB/s that takes at least
# 1.7 h, and several times as long beside the readers.
duration: 26h
sample_every: 10m

cluster:
  racks: 20
  machines_per_rack: 3
  machine: {cores: 24, memory: 96GiB, disks: 12, disk: hdd-2tb, nic: 10Gbit/s}
  network: {kind: tree, oversubscription: 2}
  clients: {machines: 30}

pangu:
  model: batched
  share_layout: true
  redundancy: rs-6-3
  chunk_size: 64MiB
  heartbeat: {timeout: 2m}
  dataset: {bytes: 300TB, file_size: 1GiB}
  survey: {bursts: [4, 3, 5, 10]}

load:
  # A read takes a disk for 12.7 ms + 1 MiB / (150 MB/s) = 19.7 ms, so 12,000 a second keep 720 disks 33 % busy.
  # Decoding the twentieth of them that is on the lost rack raises this to about 50 % under rs-10-4.
  - {kind: read, name: serving, read_size: 1MiB, arrival: {kind: poisson, rate: 12000/s}, max_in_flight: 1000000}

faults:
  - {kind: machine-loss, at: 30m, target: {rack: r3, mode: all}}

expect:
  - pangu.chunks_lost == 0
  - pangu.under_replicated_chunks_count == 0

show:
  - pangu.fill_ratio
  - pangu.time_at_risk_s
  - pangu.repair_read_latency_s.p99
  - pangu.burst_loss_ratio
  - pangu.repair_cross_rack_bytes

sweep:
  pangu.redundancy: [replicas-3, rs-6-3]
