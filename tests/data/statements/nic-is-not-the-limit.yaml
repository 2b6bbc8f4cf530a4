# Two copies at 10 MB/s each use at most 16 % of the slowest NIC, so a faster NIC cannot shorten the repair.
name: nic-is-not-the-limit
duration: 3m
cluster: {racks: 4, machines_per_rack: 3, machine: {disks: 2, nic: 1Gbit/s}}
pangu: {model: batched, dataset: {bytes: 6GB}, heartbeat: {timeout: 10s}, repair: {per_cluster: 2, rate: 10MB/s}}
faults: [{kind: machine-loss, at: 10s, target: {machine: r3/m2}}]
