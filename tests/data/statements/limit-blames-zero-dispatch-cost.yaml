# Every repair is sent to the machine that is down. The preset has no dispatch cost, which was once blamed.
extends: minio
name: limit-blames-zero-dispatch-cost
duration: 3m
cluster: {racks: 6, machines_per_rack: 1, machine: {disks: 2}}
pangu: {redundancy: rs-6-6, min_pieces: k+1, spread: {machine: 2}}
load: [{kind: write, clients: 1, file_size: 1MiB, think: 5s}]
faults: [{kind: machine-crash, at: 10s, target: {machine: r5/m0}}]
