# yaml-language-server: $schema=../feitian.schema.json
name: mixed-machines
question: Which placement fills small old machines and large new ones evenly, and what does the loss of a new one cost?
description: >-
  Half of the racks have new machines with three times the disk space. A placement that gives every machine as many
  chunks fills the old ones three times as far: they are full when the new ones are a third full. Compare the share of
  its own capacity that each kind uses: `feitian compare scenarios/pangu/mixed-machines.yaml --metric
  hardware.disk_use_ratio[old].mean --metric hardware.disk_use_ratio[new].mean`. `feitian assess` gives the capacity.
seed: 1
runs: 2
duration: 4m

cluster:
  racks: 8
  machines_per_rack: 5
  machine: {disks: 4}
  machines:
    - {name: old, racks: 4, machine: {cores: 24, memory: 96GiB, disk: hdd-4tb, nic: 10Gbit/s}}
    - {name: new, racks: 4, machine: {cores: 64, memory: 256GiB, disk: hdd-12tb, nic: 25Gbit/s}}

pangu:
  placement: pangu
  heartbeat: {timeout: 1m}
  dataset: {bytes: 200GB, file_size: 1GiB}
  survey: {bursts: [3]}

faults:
  - {kind: machine-loss, at: 30s, target: {machine_kind: new, mode: one}}

expect:
  - pangu.chunks_lost == 0
  # A new machine holds at most 3/80 of 600 GB, or 23 GB. One copy of 50 MB/s to each of 39 servers restores that in 12 s.
  - pangu.restore_after_detection_s < 30s

sweep:
  pangu.placement: [rack-spread, random, pangu, crush]

expected_warnings:
  # The dataset is small so that every repair can be simulated.
  - the disks are less than
