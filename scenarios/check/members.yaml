# yaml-language-server: $schema=../feitian.schema.json
extends: three.yaml
name: check-members
question: Does coordination keep its guarantees while servers join, leave, and are replaced after losing their disks?
description: >-
  For `feitian check`: the three servers of `check/three.yaml` and four more machines. Each seed draws what the operator
  requests while faults are injected: to replace the leader, to grow to five servers and shrink again, or to replace two
  servers. The operator also replaces every server that has lost its disk.
cluster: {racks: 7}
nuwa:
  commands:
    - {kind: replace, at: 100ms, machine: r0/m0, by: r3/m0}
  replace_lost_every: 150ms
check:
  budget: {servers_down: 1, disk_loss_probability: 0.4}
  knobs:
    nuwa.commands:
      - - {kind: replace, at: 100ms, machine: r0/m0, by: r3/m0}
      - - {kind: add, at: 100ms, machine: r3/m0}
        - {kind: add, at: 250ms, machine: r4/m0}
        - {kind: remove, at: 450ms, machine: r0/m0}
        - {kind: remove, at: 650ms, machine: r3/m0}
      - - {kind: replace, at: 300ms, machine: r1/m0, by: r3/m0}
        - {kind: replace, at: 600ms, machine: r0/m0, by: r4/m0}
