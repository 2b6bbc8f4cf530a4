# yaml-language-server: $schema=../feitian.schema.json
name: max-min
question: Do flows share links max-min fairly, to the nanosecond, on a case that can be solved by hand?
description: >-
  Two racks of two machines; every link, NICs and uplinks, carries 1.25 GB/s. Flows 0 to 3 start with two on
  each shared link, at half speed; 4 and 5 share an uplink for a second; of flows 6 to 10 four leave machine 2 at a quarter
  each, so that flow 10 takes what they leave of the NIC of machine 3, a half. The finish times in
  max-min-finish.csv follow with exact arithmetic.
seed: 42
duration: 20s

cluster:
  racks: 2
  machines_per_rack: 2
  machine: {disks: 1, nic: 10Gbit/s}
  # The closed form is of flows without latency.
  network: {kind: tree, oversubscription: 2, latency: {nic: 0s, rack: 0s}}

load:
  - {kind: flows, name: by-hand, file: max-min-flows.csv}

validation:
  source: Bertsekas and Gallager, Data Networks, 2nd ed., section 6.5.2 (definition of max-min fairness), solved by hand
  quantities:
    - quantity: largest difference of a finish time
      class: analytic
      table: {fact: hardware.flow, key: id, column: finish_s, file: max-min-finish.csv}
      tolerance: {absolute: 1us}
      source: closed form, in this scenario's description
