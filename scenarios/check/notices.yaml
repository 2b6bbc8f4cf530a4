# yaml-language-server: $schema=../feitian.schema.json
extends: watches.yaml
name: check-notices
question: Does a watcher learn of a change before it sees it, even if the notice is lost with its connection?
description: >-
  For `feitian check`: the clients of `check/watches.yaml`, whose connections are reset while messages are on their way. A connection
  keeps the order of notices and answers, so only its loss lets an answer arrive without the notice before it.
faults:
  - {kind: network-delay, at: 100ms, duration: 900ms, delay: 5ms, target: {role: nuwa.server, mode: all}}
  - {kind: network-reset, start: 150ms, every: 70ms, until: 1s, target: {role: nuwa.server, mode: one}}
check: {seeds: 25, profile: none, keep_faults: true}
