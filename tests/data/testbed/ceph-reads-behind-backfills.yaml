# Reads of 64 KiB beside backfills of 4 MiB, on Ceph 16.2.15 with BlueStore and the testbed's hard disks, which serve in
# order of arrival. Disks, pause and arrivals are five times slower than life, so that the servers' CPU did not count.
# Measured once each for osd_max_backfills 1 and 4: during repair p50 was 111 and 181 ms, and p99 704 and 1,962 ms. The
# copies lasted 215 and 165 s. cluster.sharing of the preset was chosen after this measurement.
extends: ceph-16
name: ceph-reads-behind-backfills
duration: 360s
cluster:
  racks: 5
  machines_per_rack: 1
  machine:
    disks: 1
    nic: 10Gbit/s
    disk:
      capacity: 8GiB
      read_bandwidth: 30MB/s
      write_bandwidth: 30MB/s
      seek: 63.5ms
      sync_latency: 0s
      constant_time: true
      queue_gain: 1
  clients: {machines: 1, nic: 10Gbit/s}
pangu:
  dataset: {bytes: 3600MiB, file_size: 4MiB}
  repair: {per_server: 1, delay: 30s, dispatch_cost: 500ms}
  placement: {kind: crush, map: ceph-reads-behind-backfills.csv, balancer: false}
faults:
  - {kind: process-kill, at: 40s, target: {machine: r4/m0, role: pangu.chunkserver}}
load:
  - {kind: read, read_size: 64KiB, arrival: {kind: poisson, rate: 8/s}}
