# yaml-language-server: $schema=../feitian.schema.json
name: one-client-puts
question: How many puts a second does a single client get from three coordination servers?
description: >-
  A sync takes 600 µs, and a round trip 300 µs. The calculation is in docs/how-to/worked-answers.md.
duration: 5s
warmup: 1s
cluster:
  racks: 1
  machines_per_rack: 3
  machine: {cores: 8, disks: 1, disk: {seek: 0s, sync_latency: 600us, half_duplex: false}}
  network: {kind: tree, latency: {nic: 75us, rack: 0s}}   # four NIC hops make the round trip
nuwa: {servers: 3}
load:
  - {kind: nuwa, ratios: {put: 1}, clients: 1, value_size: 256B}
show: [nuwa.writes_per_s]
expect:
  - nuwa.writes_per_s >= 625
  - nuwa.writes_per_s <= 833
