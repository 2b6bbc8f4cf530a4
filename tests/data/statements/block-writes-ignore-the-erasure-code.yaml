extends: ceph-16
name: blocks-ignore-code
duration: 6s
cluster: {racks: 4, machines_per_rack: 1, machine: {disks: 6, disk: ssd-1tb, nic: 25Gbit/s}}
pangu: {redundancy: rs-2-1}
load:
  - {kind: online, mix: {write: 1, write_size: 4KiB}, processes: 1, clients: 1, limit: 200}
show: [pangu.block_write_latency_s.mean]
