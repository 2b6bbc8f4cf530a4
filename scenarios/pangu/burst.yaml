# yaml-language-server: $schema=../feitian.schema.json
name: burst
question: Which placement survives a rack that is lost, and which survives that 5 % of the machines do not come back?
description: >-
  Two bursts that a planner must keep apart. A rack burns: a rule of distinct racks loses nothing. A power outage hits
  everything and 5 % of the machines, other ones in each run, do not return: the rule of racks is of no use, and few
  copysets are. `feitian compare scenarios/pangu/burst.yaml`, and with
  `--set 'faults[0]={kind: machine-loss, at: 30s, target: {rack: r3}}'` for the rack. What is counted beforehand
  (pangu.burst_loss_ratio) is shown beside the share of runs that lost anything.
seed: 42
runs: 5
duration: 5m

cluster:
  racks: 20
  machines_per_rack: 10
  machine: {cores: 24, memory: 96GiB, disks: 12, disk: hdd-2tb, nic: 10Gbit/s}
  network: {kind: tree, oversubscription: 4}

pangu:
  model: batched
  replicas: 3
  heartbeat: {timeout: 2m}
  # Ten machines hold 120 of the 1.3 million sets of three. With 4,800 chunks placed at random, 1 - exp(-0.44) = 35 % of
  # the bursts destroy one, as when 1 % of 1,000 machines with 40 TB fail.
  dataset: {bytes: 300GiB, file_size: 1GiB}
  survey: {bursts: [5%, 3, 5, 20, 40]}

faults:
  - {kind: machine-loss, at: 30s, target: {role: pangu.chunkserver, mode: percent, value: 5%}}

expect:
  - pangu.groups_unaccounted_count == 0

show: [pangu.rack_loss_ratio, pangu.burst_loss_ratio]

sweep:
  pangu.placement: [rack-spread, random, hdfs, copyset]

expected_warnings:
  # The dataset is small so that 20 layouts take little time.
  - the disks are less than
