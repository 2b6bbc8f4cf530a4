name: lease
duration: 9s
cluster: {racks: 4, machines_per_rack: 1, machine: {disks: 1, disk: ssd-1tb}}
load:
  - {kind: "lease.py:Lease", timeout_s: 0.08}
check: {}
