# Question: what limits the repair of small objects between SSDs, if each costs 1.9 s of dispatch?
# What is right: the dispatch cost, since a transfer takes under a millisecond; the two slots of the cluster multiply it.
name: small-objects-dispatch
duration: 2m
sample_every: 1m
cluster: {racks: 5, machines_per_rack: 1, machine: {disks: 1, disk: ssd-1tb}}
pangu: {dataset: {bytes: 2MB, file_size: 32kB}, repair: {per_server: 4, dispatch_cost: 1.9s}}
faults:
  - {kind: disk-fail, at: 10s, replace_after: 1s, target: {disk: r4/m0/d0}}
