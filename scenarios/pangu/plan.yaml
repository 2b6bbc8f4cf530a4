# yaml-language-server: $schema=../feitian.schema.json
name: plan
question: Eight machines hold 40 TB, which grow by 40 % a year. What must be bought for three years, and with which redundancy?
description: >-
  Run this with `feitian assess`, and add `--buy-for 3years --incidents machine`. By hand, 40 TB grow to 110 TB, and a machine
  holds 19.2 TB at the fill limit. With one machine as room to rebuild, three replicas need at least 19 machines. rs-4-2
  needs at least 11, since today's data must fit in both codes while it is converted.
seed: 42
# For `feitian run`. An assessment simulates each loss until the repair ends.
duration: 1h

# The cluster, the data and the load are those of today.
cluster:
  racks: 8
  machines_per_rack: 1
  machine: {disks: 6, disk: hdd-4tb, nic: 10Gbit/s}
  # Assumptions of 2024; `feitian explain cluster.costs` has their sources. State your own.
  costs: {machine_usd: 6000, raw_tb_usd: 18, life_years: 5, kwh_usd: 0.08}

pangu:
  model: batched
  request_budget: 100000        # for `feitian run`: reads that are simulated one by one, in windows
  redundancy: replicas-3
  dataset: {bytes: 40TB, growth: 40%/year, file_size: 4GiB}
  survey: {fill_limit: 80%}     # no disk may be fuller, even after a lost machine is rebuilt

load:
  # A read takes a disk for about 20 ms, so 200 a second keep 48 disks 8 % busy.
  - {kind: read, name: serving, read_size: 1MiB, arrival: {kind: poisson, rate: 200/s}}

# The probability of a loss follows from these rates.
faults:
  - {kind: disk-fail, name: disks, rate: 2%/year, replace_after: 1d, target: {role: pangu.chunkserver, mode: all}}
  - {kind: machine-loss, name: machines, rate: 1%/year, replace_after: 7d, target: {role: pangu.chunkserver, mode: all}}

variants:
  replicas-3: {}
  rs-4-2: {pangu: {redundancy: rs-4-2}}

# What a design must meet after its purchase. The latency is measured under today's load.
expect:
  - design.read_p99_repair_s < 200ms
