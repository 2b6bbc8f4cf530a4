# Writes go to the emptier server of each zone, and queue there for the whole run. The windows report their median as a
# lower bound, which the oracle compared as a value.
name: median-behind-a-backlog
seed: 937
duration: 40.732s
warmup: 6.842s
sample_every: 1.018s
cluster:
  racks: 6
  machines_per_rack: 1
  machine: {disks: 1, disk: hdd-12tb, nic: 10000Mbit/s}
  clients: {machines: 12}
  network: {kind: tree, uplink: 2500Mbit/s}
  zones: {count: 3, latency: 350us}
kuafu: {threads_per_disk: 3, cpu_per_message: 45us}
pangu: {log: {nvram: false}, dataset: {bytes: 7680MiB, file_size: 768MiB}}
load:
  - {kind: write, name: writes, file_size: 16MiB, overwrite_after: 20, start: 2s, arrival: {kind: poisson, rate: 6.45/s}}
