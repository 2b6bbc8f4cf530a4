# yaml-language-server: $schema=../feitian.schema.json
name: proxy-vs-direct
question: How many connections does a machine keep, with one proxy each and without, from 10 to 1,000 machines?
description: >-
  Four processes on each machine call 20 processes on other machines, drawn once. With proxies the processes of a machine
  share one connection to each other machine. Above 50 machines the connections are counted from the same draws and
  nothing is sent.
seed: 42
duration: 2s
sample_every: 1s

cluster:
  racks: 1
  machines_per_rack: 10
  machine: {cores: 8, disks: 1, disk: hdd-2tb, nic: 10Gbit/s}
  clients: {machines: 1}

load:
  - kind: rpc
    name: chatter
    callers: {per_machine: 4}
    servers: {per_machine: 4}
    fanout: 20
    outstanding: 20
    think: {kind: exponential, mean: 500ms}
    counted_above: 50

show: [kuafu.machine_connections_max_count, kuafu.connections_max_count]

sweep:
  cluster.racks: [1, 3, 10, 30, 100]
  kuafu.proxies: [true, false]
