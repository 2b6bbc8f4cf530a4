# yaml-language-server: $schema=../feitian.schema.json
name: majority-loss
question: Three of Nuwa's five servers are killed. Do writes and reads stop, and is anything lost when they are back?
seed: 12
duration: 90s
sample_every: 1s

cluster:
  racks: 5
  machines_per_rack: 4
  machine: {cores: 8, disks: 2, disk: ssd-1tb, nic: 10Gbit/s}
  clients: {machines: 8}

nuwa: {servers: 5}

load:
  - {kind: nuwa, name: writers, ratios: {put: 4, create: 1}, arrival: {kind: poisson, rate: 100/s}, sessions: 40, session: 60s}
  - {kind: nuwa, name: readers, ratios: {get: 1}, arrival: {kind: poisson, rate: 200/s}, sessions: 40, session: 60s}

faults:
  - {kind: process-kill, at: 20s, restart_after: 20s, target: {role: nuwa.server, mode: fixed, value: 3}}

expect:
  - nuwa.acknowledged_lost_count == 0
  - nuwa.write_pause_s >= 20s
  # As in ZooKeeper, a server that has lost its leader serves no reads.
  - nuwa.read_pause_s >= 15s
