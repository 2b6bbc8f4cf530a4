# The space of all disks overflowed.
# Expected: rejected
name: fuzz
duration: 8s
cluster:
  racks: 6
  machines_per_rack: 2
  machine: {disk: {read_bandwidth: 100MB/s, write_bandwidth: 100MB/s, seek: 1ms, capacity: 1000PB}}
pangu: {dataset: {bytes: 1GB}}
