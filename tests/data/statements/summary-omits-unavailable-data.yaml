name: summary-omits-unavailable-data
duration: 5m
cluster: {racks: 1, machines_per_rack: 10}
pangu: {replicas: 2, dataset: {bytes: 256GiB}}
faults: [{kind: machine-crash, at: 1m, target: {machine: [r0/m7, r0/m8], mode: all}}]
