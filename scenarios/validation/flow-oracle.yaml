# yaml-language-server: $schema=../feitian.schema.json
name: flow-oracle
question: Do 20,000 flows over a thousand machines finish when other simulators say they do?
description: >-
  Twenty-five racks of forty machines with 10 Gbit/s NICs and 100 Gbit/s uplinks. The finish times of the oracle are
  those on which SimGrid 3.32, DSLab and a brute-force solver agree to 1e-9 s.
seed: 42
duration: 60s

cluster:
  racks: 25
  machines_per_rack: 40
  machine: {disks: 1, nic: 10Gbit/s}
  # The oracle's flows have no latency.
  network: {kind: tree, uplink: 100Gbit/s, latency: {nic: 0s, rack: 0s}}

load:
  - {kind: flows, name: oracle, file: flow-oracle/flows_light.csv.gz}

validation:
  source: SimGrid 3.32 (CM02), DSLab and a brute-force solver on the same flows
  quantities:
    - quantity: largest difference of a finish time
      class: program
      table: {fact: hardware.flow, key: id, column: finish_s, file: flow-oracle/finish_light.csv.gz}
      tolerance: {absolute: 1us}
      source: SimGrid 3.32, DSLab and brute force agree to 1e-9 s
