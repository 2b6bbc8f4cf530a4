# yaml-language-server: $schema=../feitian.schema.json
extends: calls.yaml
name: check-flood
question: Do credits throttle fast senders, and are they always returned, when windows are small and full?
description: >-
  For `feitian check`: two callers on each machine have many calls in flight to servers found by name, some larger than the
  window of a connection and some that bypass it. Callers give up while their calls still wait.
kuafu: {keepalive: 400ms, retransmit: 20ms, window: 4KiB, inbox: 10KiB, quantum: 1KiB, bulk_above: 16KiB}
load:
  - kind: rpc
    name: small
    servers: {machines: [r0/m0, r1/m0]}
    callers: {machines: [r0/m1, r2/m1], per_machine: 2}
    discovery: {service: small, balance: round-robin}
    outstanding: 12
    think: {kind: exponential, mean: 60ms}
    request_size: 1KiB
    large: {every: 7, size: 9KiB}
    reply_size: 2KiB
    service: {kind: exponential, mean: 8ms}
    deadline: 150ms
    stop: 1100ms
  - kind: rpc
    name: blocks
    servers: {machines: [r2/m0]}
    callers: {machines: [r0/m1], per_machine: 1}
    outstanding: 2
    think: {kind: exponential, mean: 30ms}
    request_size: 64KiB
    reply_size: 256B
    service: {kind: constant, value: 1ms}
    deadline: 300ms
    stop: 1100ms
  - {kind: nuwa-history, name: after, clients: 2, operations: 2, files: 1, think: 20ms, start: 2600ms}
check: {invariants: [G2, G3, G4, G6, KF2, KF3, KF4, KF5, KF6, NW1, NW15]}
