# yaml-language-server: $schema=../feitian.schema.json
name: burst
question: Which placement survives a rack that is lost, and which survives that 1 % of the machines do not come back?
description: >-
  Two bursts that a planner must keep apart. A rack burns: a rule of distinct racks loses nothing. A power outage hits
  everything and 1 % of the machines, other ones in each run, do not return: the rule of racks is of no use, and few
  copysets are. `feitian compare scenarios/pangu/burst.yaml`, and with
  `--set 'faults[0]={kind: machine-loss, at: 30s, target: {rack: r3}}'` for the rack. What is counted beforehand
  (pangu.burst_loss_ratio) is shown beside the share of runs that lost anything.
seed: 42
runs: 12
duration: 5m

cluster:
  racks: 50
  machines_per_rack: 20
  machine: {cores: 24, memory: 96GiB, disks: 12, disk: hdd-2tb, nic: 10Gbit/s}
  network: {kind: tree, oversubscription: 4}

pangu:
  model: batched
  replicas: 3
  heartbeat: {timeout: 2m}
  dataset: {bytes: 40TB, file_size: 1GiB}
  survey: {bursts: [1%, 3, 5, 20, 50, 100, 200]}

faults:
  - {kind: machine-loss, at: 30s, target: {role: pangu.chunkserver, mode: percent, value: 1%}}

expect:
  - pangu.groups_unaccounted_count == 0

show: [pangu.rack_loss_ratio, pangu.burst_loss_ratio]

sweep:
  pangu.placement: [rack-spread, random, hdfs, copyset]

expected_warnings:
  # The dataset is small so that 48 layouts take little time.
  - the disks are less than
  # The burst is meant to lose data, and a lost chunk stays at risk.
  - Lost data is never restored
