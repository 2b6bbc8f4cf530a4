# Tiny scenarios that together call every compiled loop; a test checks that. The loops that most runs need come first.
name: repairs-and-reads
duration: 2m
cluster: {racks: 5, machines_per_rack: 1, machine: {disks: 2}}
pangu: {model: batched, dataset: {bytes: 2GB}, heartbeat: {timeout: 30s}, request_budget: 1000}
load:
  - {kind: read, read_size: 1MiB, arrival: {kind: poisson, rate: 20/s}}
  - {kind: read, name: clients, read_size: 1MiB, clients: 1, stop: 1s}
faults:
  - {kind: disk-slow, at: 5s, duration: 5s, factor: 2, target: {disk: r3/m0/d0}}
  - {kind: machine-loss, at: 20s, target: {rack: r1}}
---
name: placement-groups
duration: 2m
cluster: {racks: 5, machines_per_rack: 1, machine: {disks: 2}}
pangu: {model: batched, placement: crush, min_pieces: 2, dataset: {bytes: 2GB}, heartbeat: {timeout: 30s}}
load: [{kind: write, file_size: 1MiB, arrival: {kind: poisson, rate: 0.2/s}}]
faults: [{kind: machine-loss, at: 20s, target: {rack: r1}}, {kind: machine-crash, at: 90s, target: {rack: r2}}]
---
name: writes-and-outages
duration: 2m
sample_every: 5s
cluster: {racks: 4, machines_per_rack: 1, machine: {disks: 2}}
pangu: {model: batched, placement: two-choices, min_pieces: 2, dataset: {bytes: 2GB}, heartbeat: {timeout: 10s}}
load: [{kind: write, file_size: 1MiB, lifetime: 10s, arrival: {kind: poisson, rate: 0.3/s}}]
faults:
  - {kind: machine-loss, at: 10s, target: {rack: r1}}
  - {kind: machine-loss, at: 50s, target: {rack: r2}}
---
name: writes-beside-weighted-rows
duration: 1m
cluster: {racks: 5, machines_per_rack: 1, machine: {disks: 1}}
pangu: {model: batched, max_pieces: 300, dataset: {bytes: 12GB}, heartbeat: {timeout: 10s}}
load: [{kind: write, file_size: 1MiB, arrival: {kind: poisson, rate: 1/s}}]
faults: [{kind: machine-loss, at: 10s, target: {rack: r4}}]
---
name: codes-and-damage
duration: 2m
cluster: {racks: 5, machines_per_rack: 1, machine: {disks: 2}}
pangu: {model: batched, redundancy: rs-2-1, max_pieces: 100, dataset: {bytes: 8GB, file_size: 1GiB}}
faults:
  - {kind: disk-sector-error, at: 5s, target: {disk: r3/m0/d0}}
  - {kind: machine-crash, at: 10s, duration: 1m, target: {rack: r1}}
  - {kind: machine-crash, at: 10s, duration: 1m, target: {rack: r2}}
---
name: rebalancing
duration: 2m
cluster: {racks: 5, machines_per_rack: 1, machine: {disks: 1, disk: {capacity: 4GB}}}
pangu: {model: batched, placement: random, spread: {rack: 1}, dataset: {bytes: 2GB}, rebalance: {kind: threshold, threshold: 1%}}
---
name: jobs
duration: 1m
cluster: {racks: 4, machines_per_rack: 1, machine: {disks: 2}}
pangu: {model: batched, dataset: {bytes: 2GB}}
fuxi: {model: batched}
load:
  - kind: fuxi-jobs
    arrival: {kind: poisson, rate: 0.1/s}
    jobs: [{name: scan, tasks: {scan: {input: {bytes: 1GiB, split: 256MiB}, time: 1s, output: {ratio: 0.5}}}}]
---
name: flows
duration: 1m
cluster: {racks: 5, machines_per_rack: 1, machine: {disks: 2}}
pangu: {dataset: {bytes: 2GB}, heartbeat: {timeout: 10s}}
faults: [{kind: machine-loss, at: 20s, target: {rack: r4}}]
