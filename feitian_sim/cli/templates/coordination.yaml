# yaml-language-server: $schema=./feitian.schema.json
name: coordination
question: How long do writes and reads pause when the leader of the coordination service loses power?
seed: 42
duration: 1m
sample_every: 1s

cluster:
  racks: 5
  machines_per_rack: 2
  machine: {cores: 8, disks: 2, disk: ssd-1tb, nic: 10Gbit/s}
  clients: {machines: 4}

nuwa: {servers: 5}

load:
  - {kind: nuwa, name: writers, ratios: {put: 4, create: 1}, arrival: {kind: poisson, rate: 100/s}, sessions: 20}
  - {kind: nuwa, name: readers, ratios: {get: 9, linearizable_read: 1}, arrival: {kind: poisson, rate: 200/s}, sessions: 20}

faults:
  - {kind: machine-crash, at: 20s, duration: 15s, target: {leader: nuwa.server}}

expect:
  - nuwa.acknowledged_lost_count == 0
