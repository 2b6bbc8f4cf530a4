# yaml-language-server: $schema=../feitian.schema.json
name: ten-petabytes-year
question: A year of failures in a cell of 5,000 servers with 10 PB. What is repaired, and how fast?
description: >-
  Pangu at full size, in the batched model: 10^8 files, 1.6 x 10^8 chunks in three replicas on 60,000 disks,
  and every repair accounted for. Disks fail by their age (Backblaze, "How long do disk drives last?", 2013) and are two
  and a half years old, so that wear-out sets in halfway. A machine is down every 4.3 months, in nine cases of ten for
  less than the 15 minutes after which it is declared dead, and a rack every 10.2 years (Ford et al., OSDI 2010). Sector
  errors wait for the scrubber. Two racks are added after three months, and one is decommissioned after nine. The run
  needs only seven minutes and 2 GiB of memory, because each row of the table stands for many chunks. It can therefore miss a small
  loss; `feitian durability` estimates the risk of one.
seed: 42
duration: 1year

cluster:
  racks: 125
  machines_per_rack: 40
  machine: {cores: 24, memory: 96GiB, disks: 12, disk: hdd-2tb, nic: 10Gbit/s}
  network: {kind: tree, oversubscription: 4}

pangu:
  model: batched
  replicas: 3
  # Half an hour in all, as in Windows Azure Storage; a chunk with one copy left does not wait.
  repair: {delay: 15m}
  scrub: {every: 14d}
  # 100 MB and 1.6 chunks a file.
  dataset: {bytes: 10PB, file_size: {kind: empirical, values: [55MB, 130MB], weights: [2, 3]}}

faults:
  - kind: disk-fail
    distribution: {kind: bathtub, ages: [1.5year, 3year], rates: [5.1%/year, 1.4%/year, 11.8%/year]}
    age: 2.5year
    replace_after: 7d
    target: &all {role: pangu.chunkserver, mode: all}
  # 3.45 % of the disks had some in 32 months, most of them several (Bairavasundaram et al., SIGMETRICS 2007).
  - {kind: disk-sector-error, rate: 5%/year, target: *all}
  # The downtimes are the simulator CR-SIM's reading of Ford et al.
  - kind: machine-crash
    rate: 2.8/year
    duration: {kind: histogram, edges: [0s, 15m, 30m, 1h, 144h], weights: [91, 8.3, 0.5, 0.2]}
    target: *all
  - {kind: machine-loss, rate: 1%/year, replace_after: 14d, target: *all}
  - kind: rack-power-loss
    rate: 9.8%/year
    duration: {kind: uniform, low: 5m, high: 1h}
    machine_loss_probability: 1%
    target: {rack: "r*", mode: all}

operations:
  - {kind: machine-add, at: 13week, target: {rack: [r123, r124]}}
  - {kind: machine-decommission, at: 39week, target: {rack: r7}}

expect:
  - pangu.groups_unaccounted_count == 0
  - pangu.unaccounted_bytes == 0B
  - pangu.replicas_unaccounted_count == 0
  - pangu.servers_joined_count == 80
  - pangu.drained_count == 40
