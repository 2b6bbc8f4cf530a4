# feitian assess added-hosts-move-no-data-at-real-sizes.yaml --quick --no-figures --incidents disk --vary cluster.machines_per_rack=3,4 --metric design.switch_ratio
# Right: 25 %. A quarter of the machines are new, and the reference says that added machines get their share.
name: added-hosts
duration: 1h
cluster: {racks: 4, machines_per_rack: 3, machine: {disks: 2, disk: hdd-4tb}}
pangu: {model: batched, replicas: 3, dataset: {bytes: 15TB}}
