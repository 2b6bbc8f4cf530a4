# Question: what do repairs read, and how long do they take, if hardly any simulated run meets a disk failure?
# What is right: 3 x 2 % x 39 GB + 3 x 1 x 134 MB = 2.7 GB a year. The refill takes minutes, so a replacement within a
# second is no limit.
name: rare-disk-failures
duration: 1year
runs: 2
cluster: {racks: 3, machines_per_rack: 1, machine: {disks: 1, disk: {capacity: 30GB}}}
pangu: {model: batched, redundancy: rs-2-1, scrub: {every: 14d}, dataset: {bytes: 39GB}}
durability: {cycles: 2000, precision: 0.2}
faults:
  - {kind: disk-fail, rate: 2%/year, replace_after: 1s, target: {role: pangu.chunkserver, mode: all}}
  - {kind: disk-sector-error, rate: 1/year, target: {role: pangu.chunkserver, mode: all}}
