# yaml-language-server: $schema=../feitian.schema.json
name: partial-partition
question: Only the link between the leader and one follower fails. What do writers notice, with and without pre-vote?
description: >-
  Three servers. For 20 s the leader and one follower cannot reach each other, while the third server reaches both, as in
  Cloudflare's etcd outage of 2 November 2020. With pre-vote the follower finds no support, and the leader stays. Without
  it, the two depose each other through the third server until the link is repaired.
seed: 1
duration: 40s
sample_every: 1s
runs: 3

cluster:
  racks: 3
  machines_per_rack: 1
  machine: {disks: 1, disk: ssd-1tb}

nuwa: {servers: 3, log: {pre_vote: true}}

load:
  - {kind: nuwa, name: writers, ratios: {put: 1}, arrival: {kind: poisson, rate: 50/s}}

faults:
  - {kind: network-partition, name: one-link, at: 10s, duration: 20s, split: link, target: {leader: nuwa.server}}

sweep:
  nuwa.log.pre_vote: [true, false]

show: [nuwa.elections_count, nuwa.write_pause_s, nuwa.write_latency_s.p99, nuwa.operations_failed_count]

expect:
  - nuwa.acknowledged_lost_count == 0
  - nuwa.elections_count == 0

expected_failures:
  - {variant: {nuwa.log.pre_vote: false}, metric: nuwa.elections_count}
