name: stream
duration: 9s
cluster: {racks: 3, machines_per_rack: 1, machine: {disks: 1, disk: ssd-1tb}}
load:
  - {kind: "stream.py:Stream"}
check: {}
