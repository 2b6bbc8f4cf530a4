# yaml-language-server: $schema=../feitian.schema.json
extends: calls.yaml
name: check-moves
question: Does a service's name resolve to its live servers, while they move and die and sessions end?
description: >-
  For `feitian check`: three servers of one service, of which one moves every 1.1 s, during and after the faults; callers
  on three machines know them by name.
duration: 4500ms
sample_every: 4500ms
nuwa: {session: 600ms}
load:
  - kind: rpc
    name: echo
    servers: {machines: [r0/m0, r1/m0, r2/m0]}
    callers: {machines: [r0/m1, r1/m1, r2/m1], per_machine: 1}
    discovery: {service: echo, balance: round-robin, move_every: 1100ms, grace_period: 250ms}
    arrival: {kind: poisson, rate: 120/s}
    service: {kind: exponential, mean: 1ms}
    deadline: 500ms
    stop: 4s
  - {kind: nuwa-history, name: after, clients: 2, operations: 2, files: 1, think: 20ms, start: 3400ms}
check: {invariants: [NW16, KF7, G4, G6, KF2, KF6, NW1, NW15], faults_until: 1500ms, converge: 1600ms, budget: {servers_down: 0}}
