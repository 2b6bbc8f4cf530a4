# yaml-language-server: $schema=../feitian.schema.json
extends: three.yaml
name: check-elections
question: Does the log keep its guarantees without pre-vote, and with a leader that needs its own disk?
description: >-
  For `feitian check`: the three servers of `check/three.yaml`, with the settings of well-known incidents. All servers
  recover in the end, because without pre-vote one server that stays half connected rightly causes elections for ever.
check:
  profile: leader-conflicts
  budget: {servers_down: 0}
  knobs:
    nuwa.log.pre_vote: [false, false, false, true]
    nuwa.log.leader_needs_disk: [false, true]
    # With these syncs, a slowed disk outlasts the election timeout.
    cluster.machine.disk:
      - ssd-1tb
      - {preset: hdd-2tb, write_bandwidth: 500MB/s, read_bandwidth: 500MB/s, seek: 1ms, sync_latency: 4ms, half_duplex: false}
