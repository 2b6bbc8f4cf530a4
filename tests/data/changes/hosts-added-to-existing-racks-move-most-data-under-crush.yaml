# feitian assess hosts-added-to-existing-racks-move-most-data-under-crush.yaml --quick --no-figures --incidents disk --metric design.switch_ratio
# Right: about 21 %. A fifth of the hosts are new, the racks stay equal, and existing disks keep their ids.
#   The same cluster, imported from a tree, gives 21.3 %.
name: hosts-in-old-racks
extends: ceph
duration: 1h
cluster: {racks: 4, machines_per_rack: 4, machine: {disks: 2, disk: hdd-4tb}}
pangu: {model: batched, spread: {rack: 1}, dataset: {bytes: 20TB}}
variants:
  today: {}
  one-more-in-each-rack: {cluster: {machines_per_rack: 5}}
