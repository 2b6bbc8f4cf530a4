# One write is in flight, so nothing queues: more disks gain nothing, and more clients do.
extends: ceph
name: one-client
duration: 15s
cluster: {racks: 5, machines_per_rack: 1, machine: {disks: 1, disk: {read_bandwidth: 130MB/s, write_bandwidth: 130MB/s}, nic: 1Gbit/s}, clients: {machines: 1}}
load: [{kind: write, clients: 1, file_size: 64MiB, write_size: 1MiB}]
