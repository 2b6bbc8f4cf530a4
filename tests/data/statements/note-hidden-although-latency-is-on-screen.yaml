name: q01
duration: 6s
cluster:
  racks: 1
  machines_per_rack: 4
  machine:
    cores: 64
    disks: 6
    nic: 25Gbit/s
    disk: {capacity: 3.84TB, read_bandwidth: 560MB/s, write_bandwidth: 510MB/s, seek: 94us, half_duplex: false, sync_latency: 40us, cache: 1GiB}
pangu: {replicas: 2, block_file: {write_through: true}}
load:
  - {kind: online, mix: {read: 1, write: 1, read_size: 4KiB, write_size: 4KiB}, processes: 1, clients: 1, limit: 2000}
