# yaml-language-server: $schema=../feitian.schema.json
name: leader-failover
question: How does Nuwa's throughput change under six successive kills of leaders and followers, and is anything lost?
description: Five servers and 30 % writes, after Hunt et al., ATC 2010, figure 8. majority-loss.yaml kills three at once.
seed: 11
duration: 36s
cluster: {racks: 5, machines_per_rack: 4, machine: {disks: 1, disk: ssd-1tb}, clients: {machines: 2}}
nuwa: {servers: 5}
load:
  - {kind: nuwa, name: clients, ratios: {get: 7, put: 3}, clients: 50, think: 100ms}
faults:
  - {kind: machine-crash, at: 5s, duration: 3s, target: {follower: nuwa.server}}
  - {kind: machine-crash, at: 10s, duration: 3s, target: {follower: nuwa.server}}
  - {kind: machine-crash, at: 15s, duration: 3s, target: {leader: nuwa.server}}
  - {kind: machine-crash, at: 20s, duration: 3s, target: {follower: nuwa.server}}
  - {kind: machine-crash, at: 25s, duration: 3s, target: {follower: nuwa.server}}
  - {kind: machine-crash, at: 30s, duration: 3s, target: {leader: nuwa.server}}
expect:
  - nuwa.acknowledged_lost_count == 0
  # A dip lasts until the clients of the silent server give up on it, after nuwa.request_deadline.
  - nuwa.read_latency_s.max >= 2s
  - nuwa.read_latency_s.max < 2.3s
