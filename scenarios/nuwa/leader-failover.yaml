# yaml-language-server: $schema=../feitian.schema.json
name: leader-failover
question: How long do writes and reads pause when Nuwa's leader dies, and is anything lost when two of five servers are gone?
description: >-
  Five servers; clients read from their own server and write through the leader. After 20 s the leader's machine loses
  power for 15 s; after 60 s the leader and another server are killed at once. majority-loss.yaml kills three.
seed: 11
duration: 100s
sample_every: 1s

cluster:
  racks: 5
  machines_per_rack: 4
  machine: {cores: 8, disks: 2, disk: hdd-2tb, nic: 10Gbit/s}
  clients: {machines: 8}

nuwa: {servers: 5}

load:
  - {kind: nuwa, name: writers, ratios: {put: 4, create: 1}, arrival: {kind: poisson, rate: 200/s}, sessions: 40}
  - {kind: nuwa, name: readers, ratios: {get: 9, linearizable_read: 1}, arrival: {kind: poisson, rate: 500/s}, sessions: 40}

faults:
  - {kind: machine-crash, name: leader-crash, at: 20s, duration: 15s, target: {leader: nuwa.server}}
  - {kind: process-kill, name: leader-kill, at: 60s, restart_after: 20s, target: {leader: nuwa.server}}
  - {kind: process-kill, name: another, at: 59999ms, restart_after: 20s, target: {follower: nuwa.server}}

expect:
  - nuwa.acknowledged_lost_count == 0
  - nuwa.write_pause_s < 5s
  - nuwa.read_pause_s < 5s
