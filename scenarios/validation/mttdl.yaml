# yaml-language-server: $schema=../feitian.schema.json
name: mttdl
question: Do failure biasing and counting give the mean time to data loss that Markov chains give?
description: >-
  One group of replicas or one stripe, with exponential lifetimes and repair times. The chains are solved in closed
  form; the simulated side is sampled cycle by cycle, or summed over the overlaps of failures. A year of the formulas
  has 8,760 hours, so times are given in hours and days.
seed: 42
duration: 1year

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
  - {kind: disk-fail, distribution: {kind: exponential, mean: 35040h}, target: {disk: "*", mode: all}}

durability:
  precision: 0.01
  # The chains have no horizon at which a repair would be cut off.
  horizon: 1000year
  repair: {time: {kind: exponential, mean: 1h}, assume_spares: true}

validation:
  source: Birth-death chains of one group; Sathiamoorthy et al., VLDB 2013; Huang et al., ATC 2012
  quick: false
  quantities:
    - quantity: "R3 group parallel repair MTTDL years (mttf_years=4.0, repair_h=0.25)"
      class: analytic
      estimate: {metric: mttdl, method: biasing}
      given: {"faults[0].distribution.mean": 35040h, durability.repair.time.mean: 0.25h}
      published: "9.560720535e+12d"
      source: "(11l^2+7lm+2m^2)/(6l^3)"
    - quantity: "R3 group serial repair MTTDL years (mttf_years=4.0, repair_h=0.25)"
      class: analytic
      estimate: {metric: mttdl, method: biasing}
      given: {"faults[0].distribution.mean": 35040h, durability.repair.time.mean: 0.25h, durability.repair.order: serial}
      published: "4.780377322e+12d"
      source: "(11l^2+4lm+m^2)/(6l^3)"
    - quantity: "R3 group parallel PDL 1y (mttf_years=4.0, repair_h=0.25)"
      class: analytic
      estimate: {metric: any-loss-in-a-year, method: biasing}
      given: {"faults[0].distribution.mean": 35040h, durability.repair.time.mean: 0.25h}
      published: "3.820318759e-11"
      source: "1-exp(-8760/MTTDL), for 8,766 hours"
    - quantity: "R3 10^9 groups expected losses 1y (mttf_years=4.0, repair_h=0.25)"
      class: analytic
      estimate: {metric: lost-share-in-a-year, method: counting}
      given: {"faults[0].distribution.mean": 35040h, durability.repair.time.mean: 0.25h}
      published: "3.820318759e-11"
      source: "8766/MTTDL, of one group"
    - quantity: "R3 group serial repair MTTDL years (mttf_years=4.0, repair_h=1.0)"
      class: analytic
      estimate: {metric: mttdl, method: biasing}
      given: {"faults[0].distribution.mean": 35040h, durability.repair.time.mean: 1h, durability.repair.order: serial}
      published: "2.987991643e+11d"
      source: "(11l^2+4lm+m^2)/(6l^3)"
    - quantity: "R3 group parallel PDL 1y (mttf_years=4.0, repair_h=1.0)"
      class: analytic
      estimate: {metric: any-loss-in-a-year, method: biasing}
      given: {"faults[0].distribution.mean": 35040h, durability.repair.time.mean: 1h}
      published: "6.112052117e-10"
      source: "1-exp(-8760/MTTDL), for 8,766 hours"
    - quantity: "R3 10^9 groups expected losses 1y (mttf_years=4.0, repair_h=1.0)"
      class: analytic
      estimate: {metric: lost-share-in-a-year, method: counting}
      given: {"faults[0].distribution.mean": 35040h, durability.repair.time.mean: 1h}
      published: "6.112052119e-10"
      source: "8766/MTTDL, of one group"
    - quantity: "R3 group parallel repair MTTDL years (mttf_years=4.0, repair_h=6.0)"
      class: analytic
      estimate: {metric: mttdl, method: biasing}
      given: {"faults[0].distribution.mean": 35040h, durability.repair.time.mean: 6h}
      published: "1.660800881e+10d"
      source: "(11l^2+7lm+2m^2)/(6l^3)"
    - quantity: "R3 group parallel PDL 1y (mttf_years=4.0, repair_h=6.0)"
      class: analytic
      estimate: {metric: any-loss-in-a-year, method: biasing}
      given: {"faults[0].distribution.mean": 35040h, durability.repair.time.mean: 6h}
      published: "2.199240139e-08"
      source: "1-exp(-8760/MTTDL), for 8,766 hours"
    - quantity: "R3 group serial repair MTTDL years (mttf_years=4.0, repair_h=24.0)"
      class: analytic
      estimate: {metric: mttdl, method: biasing}
      given: {"faults[0].distribution.mean": 35040h, durability.repair.time.mean: 24h, durability.repair.order: serial}
      published: "520113076.5d"
      source: "(11l^2+4lm+m^2)/(6l^3)"
    - quantity: "R3 group parallel PDL 1y (mttf_years=4.0, repair_h=24.0)"
      class: analytic
      estimate: {metric: any-loss-in-a-year, method: biasing}
      given: {"faults[0].distribution.mean": 35040h, durability.repair.time.mean: 24h}
      published: "3.512463717e-07"
      source: "1-exp(-8760/MTTDL), for 8,766 hours"
    - quantity: "R3 10^9 groups expected losses 1y (mttf_years=4.0, repair_h=24.0)"
      class: analytic
      estimate: {metric: lost-share-in-a-year, method: counting}
      given: {"faults[0].distribution.mean": 35040h, durability.repair.time.mean: 24h}
      published: "3.512464334e-07"
      source: "8766/MTTDL, of one group"
    - quantity: "R3 group parallel repair MTTDL years (mttf_years=10.0, repair_h=0.25)"
      class: analytic
      estimate: {metric: mttdl, method: biasing}
      given: {"faults[0].distribution.mean": 87600h, durability.repair.time.mean: 0.25h}
      published: "1.493840201e+14d"
      source: "(11l^2+7lm+2m^2)/(6l^3)"
    - quantity: "R3 group parallel PDL 1y (mttf_years=10.0, repair_h=0.25)"
      class: analytic
      estimate: {metric: any-loss-in-a-year, method: biasing}
      given: {"faults[0].distribution.mean": 87600h, durability.repair.time.mean: 0.25h}
      published: "2.445040639e-12"
      source: "1-exp(-8760/MTTDL), for 8,766 hours"
    - quantity: "R3 10^9 groups expected losses 1y (mttf_years=10.0, repair_h=0.25)"
      class: analytic
      estimate: {metric: lost-share-in-a-year, method: counting}
      given: {"faults[0].distribution.mean": 87600h, durability.repair.time.mean: 0.25h}
      published: "2.445040639e-12"
      source: "8766/MTTDL, of one group"
    - quantity: "R3 group parallel repair MTTDL years (mttf_years=10.0, repair_h=1.0)"
      class: analytic
      estimate: {metric: mttdl, method: biasing}
      given: {"faults[0].distribution.mean": 87600h, durability.repair.time.mean: 1h}
      published: "9.336781037e+12d"
      source: "(11l^2+7lm+2m^2)/(6l^3)"
    - quantity: "R3 group serial repair MTTDL years (mttf_years=10.0, repair_h=1.0)"
      class: analytic
      estimate: {metric: mttdl, method: biasing}
      given: {"faults[0].distribution.mean": 87600h, durability.repair.time.mean: 1h, durability.repair.order: serial}
      published: "4.668417167e+12d"
      source: "(11l^2+4lm+m^2)/(6l^3)"
    - quantity: "R3 group parallel PDL 1y (mttf_years=10.0, repair_h=1.0)"
      class: analytic
      estimate: {metric: any-loss-in-a-year, method: biasing}
      given: {"faults[0].distribution.mean": 87600h, durability.repair.time.mean: 1h}
      published: "3.911947796e-11"
      source: "1-exp(-8760/MTTDL), for 8,766 hours"
    - quantity: "R3 10^9 groups expected losses 1y (mttf_years=10.0, repair_h=1.0)"
      class: analytic
      estimate: {metric: lost-share-in-a-year, method: counting}
      given: {"faults[0].distribution.mean": 87600h, durability.repair.time.mean: 1h}
      published: "3.911947796e-11"
      source: "8766/MTTDL, of one group"
    - quantity: "R3 group parallel repair MTTDL years (mttf_years=10.0, repair_h=6.0)"
      class: analytic
      estimate: {metric: mttdl, method: biasing}
      given: {"faults[0].distribution.mean": 87600h, durability.repair.time.mean: 6h}
      published: "2.594068450e+11d"
      source: "(11l^2+7lm+2m^2)/(6l^3)"
    - quantity: "R3 group serial repair MTTDL years (mttf_years=10.0, repair_h=6.0)"
      class: analytic
      estimate: {metric: mttdl, method: biasing}
      given: {"faults[0].distribution.mean": 87600h, durability.repair.time.mean: 6h, durability.repair.order: serial}
      published: "1.297078667e+11d"
      source: "(11l^2+4lm+m^2)/(6l^3)"
    - quantity: "R3 group parallel repair MTTDL years (mttf_years=10.0, repair_h=24.0)"
      class: analytic
      estimate: {metric: mttdl, method: biasing}
      given: {"faults[0].distribution.mean": 87600h, durability.repair.time.mean: 24h}
      published: "1.622459128e+10d"
      source: "(11l^2+7lm+2m^2)/(6l^3)"
    - quantity: "R3 group serial repair MTTDL years (mttf_years=10.0, repair_h=24.0)"
      class: analytic
      estimate: {metric: mttdl, method: biasing}
      given: {"faults[0].distribution.mean": 87600h, durability.repair.time.mean: 24h, durability.repair.order: serial}
      published: "8.113409190e+09d"
      source: "(11l^2+4lm+m^2)/(6l^3)"
    - quantity: "R3 group parallel PDL 1y (mttf_years=10.0, repair_h=24.0)"
      class: analytic
      estimate: {metric: any-loss-in-a-year, method: biasing}
      given: {"faults[0].distribution.mean": 87600h, durability.repair.time.mean: 24h}
      published: "2.251212309e-08"
      source: "1-exp(-8760/MTTDL), for 8,766 hours"
    - quantity: "R3 10^9 groups expected losses 1y (mttf_years=10.0, repair_h=24.0)"
      class: analytic
      estimate: {metric: lost-share-in-a-year, method: counting}
      given: {"faults[0].distribution.mean": 87600h, durability.repair.time.mean: 24h}
      published: "2.251212335e-08"
      source: "8766/MTTDL, of one group"
    - quantity: "R3 group serial repair MTTDL years (mttf_years=50.0, repair_h=0.25)"
      class: analytic
      estimate: {metric: mttdl, method: biasing}
      given:
        "faults[0].distribution.mean": 438000h
        durability.repair.time.mean: 0.25h
        durability.repair.order: serial
      published: "9.336429316e+15d"
      source: "(11l^2+4lm+m^2)/(6l^3)"
    - quantity: "R3 10^9 groups expected losses 1y (mttf_years=50.0, repair_h=0.25)"
      class: analytic
      estimate: {metric: lost-share-in-a-year, method: counting}
      given: {"faults[0].distribution.mean": 438000h, durability.repair.time.mean: 0.25h}
      published: "1.956048142e-14"
      source: "8766/MTTDL, of one group"
    - quantity: "R3 group parallel repair MTTDL years (mttf_years=50.0, repair_h=1.0)"
      class: analytic
      estimate: {metric: mttdl, method: biasing}
      given: {"faults[0].distribution.mean": 438000h, durability.repair.time.mean: 1h}
      published: "1.167060326e+15d"
      source: "(11l^2+7lm+2m^2)/(6l^3)"
    - quantity: "R3 group parallel PDL 1y (mttf_years=50.0, repair_h=1.0)"
      class: analytic
      estimate: {metric: any-loss-in-a-year, method: biasing}
      given: {"faults[0].distribution.mean": 438000h, durability.repair.time.mean: 1h}
      published: "3.129658270e-13"
      source: "1-exp(-8760/MTTDL), for 8,766 hours"
    - quantity: "R3 10^9 groups expected losses 1y (mttf_years=50.0, repair_h=1.0)"
      class: analytic
      estimate: {metric: lost-share-in-a-year, method: counting}
      given: {"faults[0].distribution.mean": 438000h, durability.repair.time.mean: 1h}
      published: "3.129658270e-13"
      source: "8766/MTTDL, of one group"
    - quantity: "R3 group parallel repair MTTDL years (mttf_years=50.0, repair_h=6.0)"
      class: analytic
      estimate: {metric: mttdl, method: biasing}
      given: {"faults[0].distribution.mean": 438000h, durability.repair.time.mean: 6h}
      published: "3.241963766e+13d"
      source: "(11l^2+7lm+2m^2)/(6l^3)"
    - quantity: "R3 group serial repair MTTDL years (mttf_years=50.0, repair_h=6.0)"
      class: analytic
      estimate: {metric: mttdl, method: biasing}
      given: {"faults[0].distribution.mean": 438000h, durability.repair.time.mean: 6h, durability.repair.order: serial}
      published: "1.620992987e+13d"
      source: "(11l^2+4lm+m^2)/(6l^3)"
    - quantity: "R3 group parallel PDL 1y (mttf_years=50.0, repair_h=6.0)"
      class: analytic
      estimate: {metric: any-loss-in-a-year, method: biasing}
      given: {"faults[0].distribution.mean": 438000h, durability.repair.time.mean: 6h}
      published: "1.126631963e-11"
      source: "1-exp(-8760/MTTDL), for 8,766 hours"
    - quantity: "R3 10^9 groups expected losses 1y (mttf_years=50.0, repair_h=6.0)"
      class: analytic
      estimate: {metric: lost-share-in-a-year, method: counting}
      given: {"faults[0].distribution.mean": 438000h, durability.repair.time.mean: 6h}
      published: "1.126631963e-11"
      source: "8766/MTTDL, of one group"
    - quantity: "R3 group parallel repair MTTDL years (mttf_years=50.0, repair_h=24.0)"
      class: analytic
      estimate: {metric: mttdl, method: biasing}
      given: {"faults[0].distribution.mean": 438000h, durability.repair.time.mean: 24h}
      published: "2.026518815e+12d"
      source: "(11l^2+7lm+2m^2)/(6l^3)"
    - quantity: "R3 10^9 groups expected losses 1y (mttf_years=50.0, repair_h=24.0)"
      class: analytic
      estimate: {metric: lost-share-in-a-year, method: counting}
      given: {"faults[0].distribution.mean": 438000h, durability.repair.time.mean: 24h}
      published: "1.802351883e-10"
      source: "8766/MTTDL, of one group"
    - quantity: "R2 group parallel repair MTTDL years (mttf_years=4, repair_h=24.0)"
      class: analytic
      estimate: {metric: mttdl, method: biasing}
      given: {pangu.redundancy: replicas-2, "faults[0].distribution.mean": 35040h, durability.repair.time.mean: 24h}
      published: "1067990.000d"
      source: "birth-death, up=(n-i)l, down=i*mu, absorb at m+1"
    - quantity: "RS 8 4 group parallel repair MTTDL years (mttf_years=4, repair_h=1.0)"
      class: analytic
      estimate: {metric: mttdl, method: biasing}
      given:
        pangu.redundancy: rs-8-4
        pangu.dataset.bytes: 8MiB
        "faults[0].distribution.mean": 35040h
        durability.repair.time.mean: 1h
      published: "5.560163705e+17d"
      source: "birth-death, up=(n-i)l, down=i*mu, absorb at m+1"
    - quantity: "RS 8 4 group parallel repair MTTDL years (mttf_years=4, repair_h=24.0)"
      class: analytic
      estimate: {metric: mttdl, method: biasing}
      given:
        pangu.redundancy: rs-8-4
        pangu.dataset.bytes: 8MiB
        "faults[0].distribution.mean": 35040h
        durability.repair.time.mean: 24h
      published: "1.691348710e+12d"
      source: "birth-death, up=(n-i)l, down=i*mu, absorb at m+1"
    - quantity: "RS 10 4 group parallel repair MTTDL years (mttf_years=4, repair_h=24.0)"
      class: analytic
      estimate: {metric: mttdl, method: biasing}
      given:
        pangu.redundancy: rs-10-4
        pangu.dataset.bytes: 10MiB
        "faults[0].distribution.mean": 35040h
        durability.repair.time.mean: 24h
      published: "6.702520247e+11d"
      source: "birth-death, up=(n-i)l, down=i*mu, absorb at m+1"
    - quantity: "RS 4 2 group parallel repair MTTDL years (mttf_years=4, repair_h=1.0)"
      class: analytic
      estimate: {metric: mttdl, method: biasing}
      given:
        pangu.redundancy: rs-4-2
        pangu.dataset.bytes: 4MiB
        "faults[0].distribution.mean": 35040h
        durability.repair.time.mean: 1h
      published: "2.988332762e+10d"
      source: "birth-death, up=(n-i)l, down=i*mu, absorb at m+1"
    - quantity: "XORingElephants T1 3rep MTTDL days (N=3000, data_PB=30, mttf_years=4, block_MB=256, gamma_Gbps=1)"
      class: analytic
      estimate: {metric: mttdl, method: biasing}
      given:
        "faults[0].distribution.mean": 35040h
        durability.repair.time.mean: 2.048s
        durability.repair.order: serial
      published: "9.2316e+17d"
      source: "Sathiamoorthy et al., VLDB 2013, Table 1, times the 4e7 groups of 30 x 1,024 TB"
    - quantity: "XORingElephants RS10 4 prodform days"
      class: analytic
      estimate: {metric: mttdl, method: biasing}
      given:
        pangu.redundancy: rs-10-4
        pangu.dataset.bytes: 10MiB
        "faults[0].distribution.mean": 35040h
        durability.repair.time.mean: 20.48s
        durability.repair.order: serial
      published: "8.746899174e+24d"
      source: "product form of the chain of Sathiamoorthy et al., times the stripes of 30 PB; 14 pieces, 4 may fail"
    - quantity: "XORingElephants LRC allreads5 prodform days"
      class: analytic
      estimate: {metric: mttdl, method: biasing}
      given:
        pangu.redundancy: rs-12-4
        pangu.dataset.bytes: 12MiB
        "faults[0].distribution.mean": 35040h
        durability.repair.time.mean: 10.24s
        durability.repair.order: serial
      published: "6.414392728e+25d"
      source: "product form of the chain of Sathiamoorthy et al., times the stripes of 30 PB; 16 pieces, 4 may fail"
    - quantity: "XORingElephants LRC allreads10 prodform days"
      class: analytic
      estimate: {metric: mttdl, method: biasing}
      given:
        pangu.redundancy: rs-12-4
        pangu.dataset.bytes: 12MiB
        "faults[0].distribution.mean": 35040h
        durability.repair.time.mean: 20.48s
        durability.repair.order: serial
      published: "4.008995455e+24d"
      source: "product form of the chain of Sathiamoorthy et al., times the stripes of 30 PB; 16 pieces, 4 may fail"
  not_expressed:
    - quantity: "XORingElephants T1 RS10 4 MTTDL days"
      published: 3.3118e+13
      reason: >-
        The table's value does not follow from the paper's parameters: its own chain gives 1.0e18 days, which is held
        above.
    - quantity: "Azure T1 3rep MTTF years"
      published: 3500000000
      reason: >-
        The chain of Huang et al., ATC 2012, repairs a second piece at another rate than the first; a stated repair has
        one time. The table also lies 2 to 14 times above that chain.
    - quantity: "Azure T1 RS6 3 MTTF years"
      published: 6.1e+11
      reason: >-
        The chain of Huang et al., ATC 2012, repairs a second piece at another rate than the first; a stated repair has
        one time. The table also lies 2 to 14 times above that chain.
    - quantity: "Azure 3rep prodform years"
      published: 1837098144
      reason: >-
        The chain of Huang et al., ATC 2012, repairs a second piece at another rate than the first; a stated repair has
        one time.
    - quantity: "Azure RS6 3 prodform years"
      published: 4.257402048e+10
      reason: >-
        The chain of Huang et al., ATC 2012, repairs a second piece at another rate than the first; a stated repair has
        one time.
    - quantity: "Azure LRC6 2 2 prodform years"
      published: 2.977204229e+11
      reason: >-
        The chain of Huang et al., ATC 2012, repairs a second piece at another rate than the first; a stated repair has
        one time.
