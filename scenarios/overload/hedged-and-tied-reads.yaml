# yaml-language-server: $schema=../feitian.schema.json
name: hedged-and-tied-reads
question: Do hedged or tied requests shorten the tail of small reads beside a repair, and at what cost in disk reads?
description: >-
  A machine is lost, and its chunks are copied for the rest of the run. A read that meets a copy waits for the rest of
  its piece, and for other reads. `feitian sweep scenarios/overload/hedged-and-tied-reads.yaml` compares plain reads, a hedge
  after the 95th percentile, tied requests, and both. A hedge is sent only when the read is already late, and then usually
  costs a second disk read. A tied request waits in both queues from the start, and only one disk serves it (Dean and Barroso,
  "The Tail at Scale", CACM 2013). The warm-up ends when the repair is in progress.
seed: 42
runs: 3
duration: 45s
warmup: 30s

cluster:
  racks: 12
  machines_per_rack: 1
  machine: {disks: 1, disk: hdd-2tb, nic: 10Gbit/s}

pangu:
  placement: rack-spread
  chunk_size: 256MiB
  dataset: {bytes: 400GB, file_size: 256MiB}
  heartbeat: {timeout: 10s}
  repair: {rate: 150MB/s, per_cluster: 3, delay: 0s}
  client: {tie: true}

load:
  - {kind: online, name: pages, mix: {read: 1}, processes: 24, file_size: 1MiB, arrival: {kind: poisson, rate: 100/s}}

faults:
  - {kind: machine-loss, at: 10s, target: {machine: r11/m0}}

expect:
  - pangu.wrong_bytes_count == 0
  - pangu.operations_failed_count == 0

show: [pangu.block_read_latency_s.p99, pangu.extra_disk_reads_ratio]

sweep:
  pangu.client.tie: [false, true]
  pangu.client.hedge: [null, 95%]
