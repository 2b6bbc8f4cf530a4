# yaml-language-server: $schema=../feitian.schema.json
name: ford
question: Does one stripe fail as rarely as Google's model of its cells says?
description: >-
  Ford et al., "Availability in Globally Distributed Storage Systems", OSDI 2010, Table 3. The paper counts a stripe that
  is unavailable for 15 minutes, not one that is lost; here a node that is down counts as failed, and its piece
  is back after the paper's recovery. The paper names neither rate. 123 days and 21.8 minutes are fitted to its rows R=2
  and R=3.
seed: 42
duration: 30d

cluster:
  racks: 1
  machines_per_rack: 16
  machine: {disks: 1, disk: hdd-2tb}

pangu:
  model: batched
  placement: random
  chunk_size: 1MiB
  dataset: {bytes: 1MiB}

faults:
  - {kind: machine-loss, distribution: {kind: exponential, mean: 123d}, target: {role: pangu.chunkserver, mode: all}}

durability:
  precision: 0.01
  horizon: 100year
  repair: {time: {kind: exponential, mean: 21.8m}, order: serial, assume_spares: true}

validation:
  source: Ford et al., OSDI 2010
  quick: false
  # Table 3 is the output of the paper's Markov model, not a measurement, so no row is a prediction.
  quantities:
    - quantity: "Ford10 T3 stripe MTTF days independent R=2"
      class: calibrated
      estimate: {metric: mttdl, method: biasing}
      given: {pangu.redundancy: replicas-2}
      published: "4.99e+05d"
      source: "Table 3"
    - quantity: "Ford10 T3 stripe MTTF days independent RS(4-2)"
      class: analytic
      estimate: {metric: mttdl, method: biasing}
      given: {pangu.redundancy: rs-4-2, pangu.dataset.bytes: 4MiB}
      published: "1.35e+09d"
      source: "Table 3"
      known_gap:
        simulated: "6.748e+07d"
        reason: >-
          The rows of codes in Table 3 do not follow from the paper's own chain with the rates that give its rows of
          replicas.
    - quantity: "Ford10 T3 stripe MTTF days independent RS(9-4)"
      class: analytic
      estimate: {metric: mttdl, method: biasing}
      given: {pangu.redundancy: rs-9-4, pangu.dataset.bytes: 9MiB}
      published: "9.01e+15d"
      source: "Table 3"
      known_gap:
        simulated: "3.446e+12d"
        reason: >-
          The rows of codes in Table 3 do not follow from the paper's own chain with the rates that give its rows of
          replicas.
    - quantity: "Ford10 T3 stripe MTTF days independent RS(8-4)"
      class: analytic
      estimate: {metric: mttdl, method: biasing}
      given: {pangu.redundancy: rs-8-4, pangu.dataset.bytes: 8MiB}
      published: "1.80e+16d"
      source: "Table 3"
      known_gap:
        simulated: "5.842e+12d"
        reason: >-
          The rows of codes in Table 3 do not follow from the paper's own chain with the rates that give its rows of
          replicas.
    - quantity: "stripe MTTF without correlation, R=3"
      class: calibrated
      estimate: {metric: mttdl, method: biasing}
      given: {pangu.redundancy: replicas-3}
      published: "1.35e+09d"
      source: "Table 3"
    - quantity: "stripe MTTF without correlation, R=3"
      class: calibrated
      estimate: {metric: mttdl, method: counting}
      given: {pangu.redundancy: replicas-3}
      published: "1.35e+09d"
      tolerance: 1%
      source: "Table 3"
    - quantity: "stripe MTTF without correlation, R=4"
      class: analytic
      estimate: {metric: mttdl, method: biasing}
      given: {pangu.redundancy: replicas-4}
      published: "2.75e+12d"
      source: "Table 3"
    - quantity: "stripe MTTF without correlation, R=4"
      class: analytic
      estimate: {metric: mttdl, method: counting}
      given: {pangu.redundancy: replicas-4}
      published: "2.75e+12d"
      tolerance: 1%
      source: "Table 3"
    - quantity: "stripe MTTF without correlation, R=5"
      class: analytic
      estimate: {metric: mttdl, method: biasing}
      given: {pangu.redundancy: replicas-5}
      published: "8.98e+15d"
      source: "Table 3"
      known_gap:
        simulated: "4.53e+15d"
        reason: >-
          The table has twice what the paper's own chain gives.
    - quantity: "stripe MTTF with 37 % of the failures in bursts of nine, R=2"
      class: calibrated
      estimate: {metric: mttdl, method: biasing}
      given:
        cluster.racks: 125
        cluster.machines_per_rack: 40
        pangu.redundancy: replicas-2
        durability.horizon: 1year
        faults: "[{kind: machine-loss, distribution: {kind: exponential, mean: 195.2d}, target: {role: pangu.chunkserver, mode: all}}, {kind: machine-loss, every: 14.36h, target: {role: pangu.chunkserver, mode: fixed, value: 9}}]"
      published: "1.47e+05d"
      tolerance: 10%
      source: "Table 3; the size of a burst among 5,000 nodes is fitted to R=2"
    - quantity: "stripe MTTF with 37 % of the failures in bursts of nine, R=3"
      class: analytic
      estimate: {metric: mttdl, method: biasing}
      given:
        cluster.racks: 125
        cluster.machines_per_rack: 40
        pangu.redundancy: replicas-3
        durability.horizon: 1year
        faults: "[{kind: machine-loss, distribution: {kind: exponential, mean: 195.2d}, target: {role: pangu.chunkserver, mode: all}}, {kind: machine-loss, every: 14.36h, target: {role: pangu.chunkserver, mode: fixed, value: 9}}]"
      published: "6.82e+06d"
      tolerance: 10%
      source: "Table 3; the size of a burst among 5,000 nodes is fitted to R=2"
      known_gap:
        # The closed form for one stripe under these periodic bursts. One estimate scatters around it by 1 %.
        simulated: "1.054e+08d"
        reason: >-
          Bursts of one size take three replicas far more rarely than Google's, a few of which are very large.
  not_expressed:
    - quantity: "GFS fraction events gt 15min"
      published: 0.1
      reason: >-
        A measured share of downtimes: an input of a scenario, not a result.
    - quantity: "Ford10 T3 stripe MTTF days correlated R=2"
      published: 147000
      reason: >-
        It rests on the sizes of the bursts in Google's cells, which are published only as a graph.
    - quantity: "Ford10 T3 stripe MTTF days correlated RS(6-3)"
      published: 10300000
      reason: >-
        It rests on the sizes of the bursts in Google's cells, which are published only as a graph.
    - quantity: "Ford10 T3 stripe MTTF days correlated RS(9-4)"
      published: 2390000
      reason: >-
        It rests on the sizes of the bursts in Google's cells, which are published only as a graph.
    - quantity: "Ford10 T3 stripe MTTF days correlated RS(8-4)"
      published: 51100000
      reason: >-
        It rests on the sizes of the bursts in Google's cells, which are published only as a graph.
