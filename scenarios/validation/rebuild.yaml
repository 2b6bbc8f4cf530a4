# yaml-language-server: $schema=../feitian.schema.json
name: rebuild
question: Is a server rebuilt as fast as its scatter width allows, and do as many bytes cross racks as must?
description: >-
  A server with 10,000 chunks of 64 MiB is lost. Each of the S servers that share chunks with it sends one copy at a time
  at the rate b, and nothing else limits the repair. The formula takes the chunks as evenly spread over these servers.
  Under copyset, each substitute receives from two of them, so it has several disks and no limit on incoming copies.
seed: 42
duration: 3h

cluster:
  racks: 25
  machines_per_rack: 40
  machine: {disks: 1, disk: hdd-2tb, nic: 10Gbit/s}

pangu:
  model: batched
  placement: rack-spread
  repair: {per_server: 1}
  # Every chunk is simulated, without weighted rows.
  max_pieces: 1000000000
  dataset: {bytes: 213333312MiB, file_size: 1GiB}

faults:
  - {kind: machine-loss, at: 1m, target: {role: pangu.chunkserver, mode: one}}

validation:
  source: Closed forms
  quick: false
  quantities:
    - quantity: "node rebuild hours scatterS (S=2, b_MBps=50.0, chunks=10000)"
      class: analytic
      estimate: {metric: repair-time, method: plain}
      given:
        pangu.placement: "{kind: copyset, scatter_width: 2}"
        pangu.repair.rate: 50MB/s
        pangu.repair.senders_only: true
        cluster.machine.disks: 4
      published: "1.864135111h"
      tolerance: 10%
      source: "chunks*64MiB/(S*b)"
    - quantity: "node rebuild hours scatterS (S=2, b_MBps=125.0, chunks=10000)"
      class: analytic
      estimate: {metric: repair-time, method: plain}
      given:
        pangu.placement: "{kind: copyset, scatter_width: 2}"
        pangu.repair.rate: 125MB/s
        pangu.repair.senders_only: true
        cluster.machine.disks: 4
      published: "0.7456540444h"
      tolerance: 10%
      source: "chunks*64MiB/(S*b)"
    - quantity: "node rebuild hours scatterS (S=10, b_MBps=125.0, chunks=10000)"
      class: analytic
      estimate: {metric: repair-time, method: plain}
      given:
        pangu.placement: "{kind: copyset, scatter_width: 10}"
        pangu.repair.rate: 125MB/s
        pangu.repair.senders_only: true
        cluster.machine.disks: 4
      published: "0.1491308089h"
      tolerance: 10%
      source: "chunks*64MiB/(S*b)"
    - quantity: "node rebuild hours scatterS (S=50, b_MBps=50.0, chunks=10000)"
      class: analytic
      estimate: {metric: repair-time, method: plain}
      given:
        pangu.placement: "{kind: copyset, scatter_width: 50}"
        pangu.repair.rate: 50MB/s
        pangu.repair.senders_only: true
        cluster.machine.disks: 4
      published: "0.07456540444h"
      tolerance: 10%
      source: "chunks*64MiB/(S*b)"
      known_gap:
        simulated: "0.1043h"
        reason: &shared-senders >-
          The formula is a lower bound. Random copysets share servers, and the busiest group of senders ends last.
    - quantity: "node rebuild hours scatterS (S=50, b_MBps=125.0, chunks=10000)"
      class: analytic
      estimate: {metric: repair-time, method: plain}
      given:
        pangu.placement: "{kind: copyset, scatter_width: 50}"
        pangu.repair.rate: 125MB/s
        pangu.repair.senders_only: true
        cluster.machine.disks: 4
      published: "0.02982616178h"
      tolerance: 10%
      source: "chunks*64MiB/(S*b)"
      known_gap:
        simulated: "0.04444h"
        reason: *shared-senders
    - quantity: "node rebuild hours scatterS (S=100, b_MBps=125.0, chunks=10000)"
      class: analytic
      estimate: {metric: repair-time, method: plain}
      given:
        pangu.placement: "{kind: copyset, scatter_width: 100}"
        pangu.repair.rate: 125MB/s
        pangu.repair.senders_only: true
        cluster.machine.disks: 4
      published: "0.01491308089h"
      tolerance: 10%
      source: "chunks*64MiB/(S*b)"
      known_gap:
        simulated: "0.02277h"
        reason: *shared-senders
    - quantity: "node rebuild hours scatterS (S=200, b_MBps=125.0, chunks=10000)"
      class: analytic
      estimate: {metric: repair-time, method: plain}
      given:
        pangu.placement: "{kind: copyset, scatter_width: 200}"
        pangu.repair.rate: 125MB/s
        pangu.repair.senders_only: true
        cluster.machine.disks: 4
      published: "0.007456540444h"
      tolerance: 10%
      source: "chunks*64MiB/(S*b)"
      known_gap:
        simulated: "0.01328h"
        reason: *shared-senders
    - quantity: "node rebuild hours scatterS (S=999, b_MBps=50.0, chunks=10000)"
      class: analytic
      estimate: {metric: repair-time, method: plain}
      given: {pangu.placement: random, pangu.repair.rate: 50MB/s}
      published: "0.003732002224h"
      tolerance: 10%
      source: "chunks*64MiB/(S*b)"
      known_gap:
        simulated: "0.007084h"
        reason: &few-each >-
          The formula is a lower bound. Each sender has only ten copies, and the one with most ends last.
    - quantity: "node rebuild hours scatterS (S=999, b_MBps=125.0, chunks=10000)"
      class: analytic
      estimate: {metric: repair-time, method: plain}
      given: {pangu.placement: random, pangu.repair.rate: 125MB/s}
      published: "0.001492800890h"
      tolerance: 10%
      source: "chunks*64MiB/(S*b)"
      known_gap:
        simulated: "0.004325h"
        reason: *few-each
    - quantity: "bytes rereplicated per node failure TiB (chunks=10000)"
      class: analytic
      estimate: {metric: repaired-bytes, method: plain}
      published: "0.6103515625TiB"
      tolerance: 3%
      source: "chunks*64MiB"
    - quantity: "crossrack fraction HDFSdefault avg (racks=25)"
      class: analytic
      estimate: {metric: cross-rack-share, method: plain}
      given:
        runs: 10
        cluster.racks: 25
        cluster.machines_per_rack: 8
        pangu.dataset.bytes: 2TB
        pangu.placement: hdfs
      published: "0.3333333333"
      source: "lost lone replica -> copy crosses racks; lost one of the paired replicas -> can copy inside the pair's rack"
    - quantity: "crossrack fraction HDFSdefault avg (racks=125)"
      class: analytic
      estimate: {metric: cross-rack-share, method: plain}
      given:
        runs: 10
        cluster.racks: 125
        cluster.machines_per_rack: 8
        pangu.dataset.bytes: 2TB
        pangu.placement: hdfs
      published: "0.3333333333"
      source: "lost lone replica -> copy crosses racks; lost one of the paired replicas -> can copy inside the pair's rack"
    - quantity: "crossrack fraction rack distinct (racks=250)"
      class: analytic
      estimate: {metric: cross-rack-share, method: plain}
      given: {cluster.racks: 250, cluster.machines_per_rack: 4, pangu.dataset.bytes: 20TB}
      published: "1.000000000"
      source: "source rack != target rack"
    - quantity: "SimEDC in C++, expected failures per iter 1024disks 10y AFR1.16pct"
      class: analytic
      metric: faults.injected_count
      given:
        runs: 30
        duration: 87600h
        cluster.racks: 32
        cluster.machines_per_rack: 32
        pangu.dataset.bytes: 1GiB
        faults: "[{kind: disk-fail, rate: 1.1608%/year, replace_after: 1h, target: {disk: '*', mode: all}}]"
      published: "118.7840000"
      tolerance: {confidence: 99.73%}
      source: "1,024 disks for ten years at an AFR of 1.16 %"
    - quantity: "SimEDC in C++, observed failures per iter"
      class: program
      metric: faults.injected_count
      given:
        runs: 30
        duration: 87600h
        cluster.racks: 32
        cluster.machines_per_rack: 32
        pangu.dataset.bytes: 1GiB
        faults: "[{kind: disk-fail, rate: 1.1608%/year, replace_after: 1h, target: {disk: '*', mode: all}}]"
      published: "117.7000000"
      tolerance: {confidence: 99.73%}
      source: "1,024 disks for ten years at an AFR of 1.16 %, mean of 50 runs of the tool"
  not_expressed:
    - quantity: "mod hash fraction moved (N=100)"
      published: 0.9900990099
      reason: >-
        No policy places by a hash modulo the number of servers; the formula is a warning against it.
    - quantity: "mod hash fraction moved (N=1000)"
      published: 0.999000999
      reason: >-
        No policy places by a hash modulo the number of servers; the formula is a warning against it.
