# yaml-language-server: $schema=../feitian.schema.json
name: tools
question: Does the durability that is estimated here agree with the calculators and simulators that planners use?
description: >-
  Frozen cases of clyso-nines (hosts are racks here, and OSDs machines), the formula of HDFS-1094, mlec-sim, Backblaze's
  calculator and SimEDC. Each case states the repair time that its tool assumes. As it stands, the scenario is the default
  of clyso-nines: three of 160 OSDs fail at one time.
seed: 42
duration: 2h

cluster:
  racks: 10
  machines_per_rack: 16
  machine: {disks: 1, disk: hdd-2tb}

pangu:
  model: batched
  placement: {kind: crush, groups: 4096, balancer: false}
  chunk_size: 1MiB
  dataset: {bytes: 100GiB, file_size: 1GiB}

faults:
  - {kind: machine-loss, at: 1h, target: {role: pangu.chunkserver, mode: fixed, value: 3}}

durability:
  precision: 0.01
  repair: {time: 1h, assume_spares: true}

validation:
  source: clyso-nines; HDFS-1094; mlec-sim (SC 2023); Backblaze, erasure-coding-durability; SimEDC (SRDS 2017)
  quick: false
  quantities:
    - quantity: "P disk has undetected LSE (ttl_h=9259.0, scrub_h=168.0)"
      class: analytic
      estimate: {metric: lost-groups, method: biasing}
      given:
        cluster.racks: 2
        cluster.machines_per_rack: 1
        pangu.redundancy: replicas-2
        pangu.placement: random
        pangu.dataset.bytes: 1MiB
        pangu.scrub: "{every: 168h}"
        faults: "[{kind: disk-sector-error, distribution: {kind: exponential, mean: 9259h}, target: {disk: r0/m0/d0}}, {kind: disk-fail, rate: 0.01%/year, target: {disk: r1/m0/d0}}]"
        durability: "{_replace: true, horizon: 100year, repair: {time: 1s, assume_spares: true}}"
      published: "9.017631494e-05"
      source: "1-(ttl/T)(1-exp(-T/ttl)) time-average over scrub interval T; times the 0.01 failures of the disk with the other copy"
    - quantity: "SimEDC disk weibull P fail 10y"
      class: analytic
      estimate: {metric: any-loss, method: plain}
      given:
        runs: 300
        cluster.racks: 1
        cluster.machines_per_rack: 3
        pangu.redundancy: replicas-1
        pangu.placement: random
        pangu.dataset.bytes: 64MiB
        faults: "[{kind: disk-fail, distribution: {kind: weibull, shape: 1.12, scale: 87600h}, replace_after: null, target: {disk: r0/m0/d0}}]"
        durability: "{_replace: true, horizon: 87600h}"
      published: "0.6321205588"
      source: "1-exp(-(t/eta)^beta), as the loss of data without redundancy"
    - quantity: "SimEDC disk weibull AFR year1"
      class: analytic
      estimate: {metric: any-loss, method: plain}
      given:
        runs: 2000
        cluster.racks: 1
        cluster.machines_per_rack: 3
        pangu.redundancy: replicas-1
        pangu.placement: random
        pangu.dataset.bytes: 64MiB
        faults: "[{kind: disk-fail, distribution: {kind: weibull, shape: 1.12, scale: 87600h}, replace_after: null, target: {disk: r0/m0/d0}}]"
        durability: "{_replace: true, horizon: 8760h}"
      published: "0.07305195141"
      source: "1-exp(-(t/eta)^beta), as the loss of data without redundancy"
    - quantity: "Backblaze annual loss prob (n=20, d=17, afr=0.00405, days=6.5)"
      class: program
      estimate: {metric: any-loss, method: biasing}
      given:
        cluster.racks: 1
        cluster.machines_per_rack: 20
        pangu.redundancy: rs-17-3
        pangu.placement: random
        pangu.dataset.bytes: 17MiB
        faults: "[{kind: rack-power-loss, every: 6.5d, duration: 1s, machine_loss_probability: 7.2120687e-05, target: {rack: r0}}]"
        durability: "{_replace: true, horizon: 364d, repair: {time: 1s, assume_spares: true}}"
      published: "7.353799499e-12"
      source: "Backblaze's calculator: shards fail within fixed periods, at whose ends all are replaced"
    - quantity: "Backblaze annual loss prob (n=20, d=17, afr=0.00405, days=6.5), each shard replaced that long after its failure"
      class: analytic
      estimate: {metric: any-loss-in-a-year, method: biasing}
      given:
        cluster.racks: 1
        cluster.machines_per_rack: 20
        pangu.redundancy: rs-17-3
        pangu.placement: random
        pangu.dataset.bytes: 17MiB
        faults: "[{kind: disk-fail, rate: 0.405277%/year, target: {disk: '*', mode: all}}]"
        durability: "{_replace: true, horizon: 100year, repair: {time: 6.5d, assume_spares: true}}"
      published: "2.941519800e-11"
      source: "4 times the calculator, which misses the overlaps across the ends of its periods"
    - quantity: "Backblaze annual loss prob (n=3, d=1, afr=0.04, days=0.25)"
      class: program
      estimate: {metric: any-loss, method: biasing}
      given:
        cluster.racks: 1
        cluster.machines_per_rack: 3
        pangu.redundancy: replicas-3
        pangu.placement: random
        pangu.dataset.bytes: 1MiB
        faults: "[{kind: rack-power-loss, every: 0.25d, duration: 1s, machine_loss_probability: 2.7396885e-05, target: {rack: r0}}]"
        durability: "{_replace: true, horizon: 365d, repair: {time: 1s, assume_spares: true}}"
      published: "3.002316097e-11"
      source: "Backblaze's calculator: shards fail within fixed periods, at whose ends all are replaced"
    - quantity: "Backblaze annual loss prob (n=3, d=1, afr=0.04, days=0.25), each shard replaced that long after its failure"
      class: analytic
      estimate: {metric: any-loss-in-a-year, method: biasing}
      given:
        cluster.racks: 1
        cluster.machines_per_rack: 3
        pangu.redundancy: replicas-3
        pangu.placement: random
        pangu.dataset.bytes: 1MiB
        faults: "[{kind: disk-fail, rate: 4.00274%/year, target: {disk: '*', mode: all}}]"
        durability: "{_replace: true, horizon: 100year, repair: {time: 0.25d, assume_spares: true}}"
      published: "9.006948291e-11"
      source: "3 times the calculator, which misses the overlaps across the ends of its periods"
    - quantity: "Backblaze annual loss prob (n=11, d=8, afr=0.04, days=0.25)"
      class: program
      estimate: {metric: any-loss, method: biasing}
      given:
        cluster.racks: 1
        cluster.machines_per_rack: 11
        pangu.redundancy: rs-8-3
        pangu.placement: random
        pangu.dataset.bytes: 8MiB
        faults: "[{kind: rack-power-loss, every: 0.25d, duration: 1s, machine_loss_probability: 2.7396885e-05, target: {rack: r0}}]"
        durability: "{_replace: true, horizon: 365d, repair: {time: 1s, assume_spares: true}}"
      published: "2.713969170e-13"
      source: "Backblaze's calculator: shards fail within fixed periods, at whose ends all are replaced"
    - quantity: "Backblaze annual loss prob (n=11, d=8, afr=0.04, days=0.25), each shard replaced that long after its failure"
      class: analytic
      estimate: {metric: any-loss-in-a-year, method: biasing}
      given:
        cluster.racks: 1
        cluster.machines_per_rack: 11
        pangu.redundancy: rs-8-3
        pangu.placement: random
        pangu.dataset.bytes: 8MiB
        faults: "[{kind: disk-fail, rate: 4.00274%/year, target: {disk: '*', mode: all}}]"
        durability: "{_replace: true, horizon: 100year, repair: {time: 0.25d, assume_spares: true}}"
      published: "1.085587668e-12"
      source: "4 times the calculator, which misses the overlaps across the ends of its periods"
    - quantity: "Backblaze annual loss prob (n=11, d=8, afr=0.015, days=1.0)"
      class: program
      estimate: {metric: any-loss, method: biasing}
      given:
        cluster.racks: 1
        cluster.machines_per_rack: 11
        pangu.redundancy: rs-8-3
        pangu.placement: random
        pangu.dataset.bytes: 8MiB
        faults: "[{kind: rack-power-loss, every: 1.0d, duration: 1s, machine_loss_probability: 4.1095046e-05, target: {rack: r0}}]"
        durability: "{_replace: true, horizon: 365d, repair: {time: 1s, assume_spares: true}}"
      published: "3.434509650e-13"
      source: "Backblaze's calculator: shards fail within fixed periods, at whose ends all are replaced"
    - quantity: "Backblaze annual loss prob (n=11, d=8, afr=0.015, days=1.0), each shard replaced that long after its failure"
      class: analytic
      estimate: {metric: any-loss-in-a-year, method: biasing}
      given:
        cluster.racks: 1
        cluster.machines_per_rack: 11
        pangu.redundancy: rs-8-3
        pangu.placement: random
        pangu.dataset.bytes: 8MiB
        faults: "[{kind: disk-fail, rate: 1.50103%/year, target: {disk: '*', mode: all}}]"
        durability: "{_replace: true, horizon: 100year, repair: {time: 1.0d, assume_spares: true}}"
      published: "1.373803860e-12"
      source: "4 times the calculator, which misses the overlaps across the ends of its periods"
    - quantity: "SimEDC PDL 10y intended model (bw_MBps=4)"
      class: program
      estimate: {metric: any-loss, method: biasing}
      given:
        cluster.racks: 8
        cluster.machines_per_rack: 4
        pangu.placement: rack-spread
        pangu.dataset.bytes: 13107MiB
        faults: "[{kind: disk-fail, rate: 18.45%/year, target: {disk: '*', mode: all}}]"
        durability: "{_replace: true, horizon: 87600h, repair: {time: 196605s, order: serial, assume_spares: true}}"
      published: "0.024667"
      tolerance: {absolute: 0.012}
      source: "an independent simulation of SimEDC's model: 1,500 runs, standard error 0.004"
    - quantity: "HDFS-1094 scheme1 P loss given 3 failures (B=30000000, N=1000)"
      class: analytic
      estimate: {metric: any-loss, method: counting}
      given:
        cluster.racks: 25
        cluster.machines_per_rack: 40
        pangu.placement: random
        pangu.dataset.bytes: 30000000MiB
      published: "0.165"
      source: "HDFS-1094: 1-(1-1/C(N,r))^B"
    - quantity: "HDFS-1094 scheme1 (B=30000000, N=1000)"
      class: analytic
      estimate: {metric: any-loss, method: counting}
      given:
        cluster.racks: 25
        cluster.machines_per_rack: 40
        pangu.placement: random
        pangu.dataset.bytes: 30000000MiB
      published: "0.1651817673"
      source: "HDFS-1094: 1-(1-1/C(N,r))^B"
    - quantity: "clyso nines default PG loss rate"
      class: program
      estimate: {metric: any-loss, method: counting}
      published: "0.00609"
      source: "clyso-nines: tool output (seed 42): 10 hosts x16 OSDs, size 3, 4096 PGs, 3 random OSD failures"
    - quantity: "clyso nines default PG loss rate"
      class: analytic
      estimate: {metric: any-loss, method: counting}
      published: "0.006088763993"
      source: "clyso-nines: C(H,f)n^f/C(N,f)*(1-(1-p)^PGs), p=C(H-f,r-f)/C(H,r)/n^f"
    - quantity: "clyso nines 8 3 20hosts PG loss rate"
      class: program
      estimate: {metric: any-loss, method: counting}
      given:
        cluster.racks: 20
        pangu.redundancy: rs-8-3
        pangu.placement.groups: 2048
        pangu.dataset.bytes: 400GiB
        "faults[0].target.value": 4
      published: "0.00157"
      source: "clyso-nines: tool output: 20 hosts x16, 8+3, 2048 PGs, 4 failures"
    - quantity: "clyso nines 8 3 20hosts PG loss rate"
      class: analytic
      estimate: {metric: any-loss, method: counting}
      given:
        cluster.racks: 20
        pangu.redundancy: rs-8-3
        pangu.placement.groups: 2048
        pangu.dataset.bytes: 400GiB
        "faults[0].target.value": 4
      published: "0.001574585339"
      source: "clyso-nines: its formula"
    - quantity: "clyso nines 1024osd PG loss rate"
      class: analytic
      estimate: {metric: any-loss, method: counting}
      given: {cluster.racks: 32, cluster.machines_per_rack: 32, pangu.placement.groups: 32768, pangu.dataset.bytes: 1TiB}
      published: "0.0001836246249"
      source: "clyso-nines: its formula"
    - quantity: "SimEDC PDL 10y leading order (bw_MBps=10)"
      class: analytic
      estimate: {metric: any-loss, method: biasing}
      given:
        cluster.racks: 8
        cluster.machines_per_rack: 4
        pangu.placement: rack-spread
        pangu.dataset.bytes: 13107MiB
        faults: "[{kind: disk-fail, rate: 18.45%/year, target: {disk: '*', mode: all}}]"
        durability: "{_replace: true, horizon: 87600h, repair: {time: 78642s, order: serial, assume_spares: true}}"
      published: "0.004082647246"
      source: "fails*(31 l D)(30 l D)/2*q; q=P(distinct racks & triple used)"
    - quantity: "SimEDC PDL 10y leading order (bw_MBps=40)"
      class: analytic
      estimate: {metric: any-loss, method: biasing}
      given:
        cluster.racks: 8
        cluster.machines_per_rack: 4
        pangu.placement: rack-spread
        pangu.dataset.bytes: 13107MiB
        faults: "[{kind: disk-fail, rate: 18.45%/year, target: {disk: '*', mode: all}}]"
        durability: "{_replace: true, horizon: 87600h, repair: {time: 19660s, order: serial, assume_spares: true}}"
      published: "0.0002551654529"
      source: "fails*(31 l D)(30 l D)/2*q; q=P(distinct racks & triple used)"
    - quantity: "mlec sim 7+3 nines 2 concurrent (j=2)"
      class: program
      estimate: {metric: any-loss, method: biasing}
      given:
        cluster.racks: 10
        cluster.machines_per_rack: 10
        pangu.redundancy: rs-9-1
        pangu.placement: "{kind: copyset, scatter_width: 9}"
        pangu.dataset.bytes: 4GiB
        faults: "[{kind: disk-fail, rate: 5.133%/year, target: {disk: '*', mode: all}}]"
        durability.repair: "{time: {kind: exponential, mean: 56.06h}, order: serial, assume_spares: true}"
      published: "0.01545"
      tolerance: 5.7%
      source: "mlec-sim: 1.811 nines; ten pools of ten disks, AFR 5 %; README, whose standard error is 0.008 nines"
    - quantity: "mlec sim 7+3 nines 3 concurrent (j=3)"
      class: analytic
      estimate: {metric: any-loss, method: biasing}
      given:
        cluster.racks: 10
        cluster.machines_per_rack: 10
        pangu.redundancy: rs-8-2
        pangu.placement: "{kind: copyset, scatter_width: 9}"
        pangu.dataset.bytes: 4GiB
        faults: "[{kind: disk-fail, rate: 5.133%/year, target: {disk: '*', mode: all}}]"
        durability.repair: "{time: {kind: exponential, mean: 56.06h}, order: serial, assume_spares: true}"
      published: "3.979e-05"
      source: "mlec-sim: 4.4 nines; ten pools of ten disks, AFR 5 %; the leading order of its chain"
    - quantity: "mlec sim 7+3 nines 4 concurrent (j=4)"
      class: program
      estimate: {metric: any-loss, method: biasing}
      given:
        cluster.racks: 10
        cluster.machines_per_rack: 10
        pangu.redundancy: rs-7-3
        pangu.placement: "{kind: copyset, scatter_width: 9}"
        pangu.dataset.bytes: 4GiB
        faults: "[{kind: disk-fail, rate: 5.133%/year, target: {disk: '*', mode: all}}]"
        durability.repair: "{time: {kind: exponential, mean: 56.06h}, order: serial, assume_spares: true}"
      published: "9.594e-08"
      tolerance: 5.7%
      source: "mlec-sim: 7.018 nines; ten pools of ten disks, AFR 5 %; README, whose standard error is 0.008 nines"
      known_gap:
        simulated: "8.84e-08"
        reason: >-
          The tool lies 5 % above the leading order of its own chain. A year that begins with whole stripes, as here, lies
          2 % below it.
    - quantity: "mlec sim 7+3 nines 4 concurrent (j=4)"
      class: analytic
      estimate: {metric: any-loss, method: biasing}
      given:
        cluster.racks: 10
        cluster.machines_per_rack: 10
        pangu.redundancy: rs-7-3
        pangu.placement: "{kind: copyset, scatter_width: 9}"
        pangu.dataset.bytes: 4GiB
        faults: "[{kind: disk-fail, rate: 5.133%/year, target: {disk: '*', mode: all}}]"
        durability.repair: "{time: {kind: exponential, mean: 56.06h}, order: serial, assume_spares: true}"
      published: "9.141e-08"
      source: "mlec-sim: 7.039 nines; ten pools of ten disks, AFR 5 %; the leading order of its chain"
  not_expressed:
    - quantity: "P disk has undetected LSE (ttl_h=9259.0, scrub_h=87600.0)"
      published: 0.8943118786
      reason: >-
        Damage is followed piece by piece; whether a whole disk has any is no figure of the model, and with this rare
        scrub it is no longer the sum over its pieces.
    - quantity: "SimEDC disk weibull 1.12 87600 mean h"
      published: 84038.08825
      reason: >-
        The mean of a distribution of the scenario: an input, not a result.
    - quantity: "SimEDC disk down events per 10y intended model (bw_MBps=4)"
      published: 59
      reason: >-
        A count of another simulator's events, in which a node's failure renews its disk; here a disk and its machine
        age apart.
    - quantity: "SimEDC disk down events per 10y SimEDC (bw_MBps=4)"
      published: 74.13
      reason: >-
        A count of another simulator's events, in which a node's failure renews its disk; here a disk and its machine
        age apart. The tool also doubles streams of failures.
    - quantity: "HDFS-1094 scheme2 (N=1000, K=60)"
      published: 0.003432290005
      reason: >-
        The formula has 16.7 groups of 60 machines; a cluster has a whole number of cells.
