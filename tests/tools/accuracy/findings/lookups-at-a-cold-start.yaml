# A batched client knew a file's locations before the master had replied, so a cold start did not overload the master.
name: requests
seed: 468
duration: 2.316s
warmup: 2.04s
sample_every: 57903us
cluster:
  racks: 7
  machines_per_rack: 1
  machine: {disks: 1, disk: nvme-8tb, nic: 10000Mbit/s}
  clients: {machines: 8}
  network: {kind: tree, uplink: 2500Mbit/s}
  variation: dedicated
  sharing: {classes: false, disk_quantum: 4MiB}
pangu:
  redundancy: replicas-3
  placement: hdfs
  commit_seeks: 2
  dataset: {bytes: 9216MiB, file_size: 768MiB}
  page_cache: 1GiB
load:
- kind: read
  read_size: 128KiB
  name: small
  start: 2s
  arrival: {kind: poisson, rate: 6326.58/s}
  popularity: {kind: zipf, exponent: 0.6}
kuafu: {threads: 1, cpu_per_message: 300us}
