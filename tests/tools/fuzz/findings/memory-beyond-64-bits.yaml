# The memory of all machines overflowed the column of a fact.
# Expected: rejected
name: fuzz
duration: 8s
cluster: {racks: 6, machines_per_rack: 2, machine: {memory: 1000PB}}
fuxi: {}
