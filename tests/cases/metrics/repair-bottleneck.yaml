# Question: which limit binds the repair after the loss of a rack?
# What is right: with the defaults, the 7 cluster slots (40 % of 16 servers). Tests tighten or relax one limit at a time.
name: repair-bottleneck
question: A rack is lost. What limits the repair?
duration: 2h
sample_every: 30m
cluster:
  racks: 5
  machines_per_rack: 4
  machine: {disks: 2, disk: hdd-2tb, nic: 10Gbit/s}
pangu:
  dataset: {bytes: 16GiB, file_size: 256MiB}
  heartbeat: {timeout: 30s}
faults:
  - {kind: rack-power-loss, at: 10s, target: {rack: r3}}
