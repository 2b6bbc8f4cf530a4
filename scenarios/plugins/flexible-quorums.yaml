# yaml-language-server: $schema=../feitian.schema.json
name: flexible-quorums
question: Can a replicated log that spans three zones commit without leaving the leader's zone?
description: >-
  Five Nuwa servers are in three zones, 5 ms apart; the leader, one follower and the client share a zone. A majority needs a server
  of another zone, so a write takes a round trip of 10 ms. With the quorums of flexible_quorums.py, any two servers commit, and a
  write stays in the zone. In exchange an election needs four servers, so the log no longer survives the loss of every zone.
seed: 42
duration: 2s

cluster:
  racks: 6
  machines_per_rack: 1
  zones: {count: 3, latency: 5ms}
  machine: {cores: 4, disks: 1, disk: ssd-1tb, nic: 10Gbit/s}
  clients: {machines: 1}

nuwa:
  servers: 5
  log:
    quorums: {kind: "flexible_quorums.py:Flexible", commit: 2}

load:
  - {kind: nuwa, name: writes, ratios: {put: 1}, clients: 1, think: 5ms, files: 10}

show: [nuwa.write_latency_s.p50]
expect:
  - nuwa.acknowledged_lost_count == 0

sweep:
  nuwa.log.quorums: [majority, "flexible_quorums.py:Flexible"]
