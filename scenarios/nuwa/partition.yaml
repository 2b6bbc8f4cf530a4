# yaml-language-server: $schema=../feitian.schema.json
name: partition
question: What do clients feel when Nuwa's leader is cut off alone, with a minority, or can receive but not send?
description: >-
  Three partitions of 15 s each: a random minority, which may include the leader; the leader alone; and only the leader's
  outgoing traffic, which is the worst: it receives everything, and nothing that it sends arrives.
seed: 21
duration: 150s
sample_every: 1s

cluster:
  racks: 5
  machines_per_rack: 4
  machine: {cores: 8, disks: 2, disk: ssd-1tb, nic: 10Gbit/s}
  clients: {machines: 8}

nuwa: {servers: 5}

load:
  - {kind: nuwa, name: writers, ratios: {put: 4, create: 1}, arrival: {kind: poisson, rate: 20/s}, sessions: 40}
  - {kind: nuwa, name: readers, ratios: {get: 4, linearizable_read: 1}, arrival: {kind: poisson, rate: 40/s}, sessions: 40}

faults:
  - {kind: network-partition, name: minority, at: 20s, duration: 15s, split: majority, target: {role: nuwa.server}}
  - {kind: network-partition, name: leader-alone, at: 70s, duration: 15s, split: one, target: {leader: nuwa.server}}
  - {kind: network-partition, name: leader-unheard, at: 120s, duration: 15s, split: one, direction: out, target: {leader: nuwa.server}}

expect:
  - nuwa.acknowledged_lost_count == 0
  - nuwa.write_pause_s < 10s
