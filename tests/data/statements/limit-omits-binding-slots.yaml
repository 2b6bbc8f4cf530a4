# The cluster's slots bind a repair beside heavy reads. The clients were once blamed.
name: limit-omits-binding-slots
duration: 3m
cluster: {racks: 5, machines_per_rack: 4, machine: {disks: 4, nic: 1Gbit/s}}
pangu: {model: batched, dataset: {bytes: 100GB}, heartbeat: {timeout: 10s}, repair: {per_cluster: 10}}
load: [{kind: read, name: readers, read_size: 4MiB, clients: 40}]
faults: [{kind: machine-loss, at: 10s, target: {machine: r4/m3}}]
show: [pangu.restore_after_detection_s]
