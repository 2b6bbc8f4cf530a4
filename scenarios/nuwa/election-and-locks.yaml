# yaml-language-server: $schema=../feitian.schema.json
name: election-and-locks
question: Do locks exclude, and what do fencing tokens catch, while machines of holders and servers are cut off or crash?
seed: 31
duration: 5m
sample_every: 1s

cluster:
  racks: 5
  machines_per_rack: 3
  machine: {cores: 8, disks: 2, disk: hdd-2tb, nic: 10Gbit/s}
  clients: {machines: 10}

nuwa: {servers: 5, session: 6s}

load:
  - kind: lock
    name: workers
    clients: 20
    locks: 4
    hold: {kind: exponential, mean: 2s}
    think: {kind: exponential, mean: 1s}
    touch_every: 200ms

faults:
  - {kind: network-partition, name: holders-cut, every: 60s, start: 30s, duration: 15s, split: one, target: {machine: "clients/m*"}}
  - {kind: process-kill, name: leader-kill, at: 150s, restart_after: 10s, target: {leader: nuwa.server}}

expect:
  - nuwa.lock_wait_s.p50 < 30s
