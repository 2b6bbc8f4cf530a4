# yaml-language-server: $schema=../feitian.schema.json
name: openb-packing
question: How many GPUs of a real cluster can each placement policy allocate?
description: >-
  Pods of Alibaba's GPU cluster, shuffled, come to its 1,213 machines with 6,212 GPUs until they request 130 % of the GPUs;
  after those of the trace others are drawn from it. None leaves, and one that finds no room is dropped. The published
  policies do not compare memory, which hosts must have all the same.
seed: 42
runs: 10
duration: 1s

cluster: {racks: 1, machines_per_rack: 1}

load:
  - kind: instance-packing
    format: alibaba-gpu
    file: alibaba_openb2023/openb_pods_all.csv.gz
    hosts: alibaba_openb2023/openb_gpu_nodes.csv
    order: shuffled
    demand: 130%
    policy: fragmentation

validation:
  source: Weng et al., Beware of Fragmentation, USENIX ATC 2023; github.com/hkust-adsl/kubernetes-scheduler-simulator
  quick: false
  quantities:
    - quantity: GPUs given away by Random, 100 % asked for
      class: program
      metric: ecs.packing_gpu_ratio
      given: {"load[0].demand": 100%, "load[0].policy": random}
      published: "0.863"
      tolerance: {absolute: "0.01"}
      source: mean of 10 seeds, expected_results/analysis_allo_discrete.csv
    - quantity: GPUs given away by Random, 130 % asked for
      class: program
      metric: ecs.packing_gpu_ratio
      given: {"load[0].policy": random}
      published: "0.875"
      tolerance: {absolute: "0.01"}
      source: mean of 10 seeds, expected_results/analysis_allo_discrete.csv
    - quantity: GPUs given away by DotProd, 100 % asked for
      class: program
      metric: ecs.packing_gpu_ratio
      given: {"load[0].demand": 100%, "load[0].policy": {kind: dot-product, resources: [cpu, gpu]}}
      published: "0.906"
      tolerance: {absolute: "0.01"}
      source: mean of 10 seeds, expected_results/analysis_allo_discrete.csv
    - quantity: GPUs given away by DotProd, 130 % asked for
      class: program
      metric: ecs.packing_gpu_ratio
      given: {"load[0].policy": {kind: dot-product, resources: [cpu, gpu]}}
      published: "0.909"
      tolerance: {absolute: "0.01"}
      source: mean of 10 seeds, expected_results/analysis_allo_discrete.csv
    - quantity: GPUs given away by BestFit, 100 % asked for
      class: program
      metric: ecs.packing_gpu_ratio
      given: {"load[0].demand": 100%, "load[0].policy": {kind: best-fit, resources: [cpu, gpu]}}
      published: "0.929"
      tolerance: {absolute: "0.01"}
      source: mean of 10 seeds, expected_results/analysis_allo_discrete.csv
    - quantity: GPUs given away by BestFit, 130 % asked for
      class: program
      metric: ecs.packing_gpu_ratio
      given: {"load[0].policy": {kind: best-fit, resources: [cpu, gpu]}}
      published: "0.931"
      tolerance: {absolute: "0.01"}
      source: mean of 10 seeds, expected_results/analysis_allo_discrete.csv
    - quantity: GPUs given away by FGD, 100 % asked for
      class: program
      metric: ecs.packing_gpu_ratio
      given: {"load[0].demand": 100%}
      published: "0.952"
      tolerance: {absolute: "0.01"}
      source: mean of 10 seeds, expected_results/analysis_allo_discrete.csv
    - quantity: GPUs given away by FGD, 130 % asked for
      class: program
      metric: ecs.packing_gpu_ratio
      published: "0.954"
      tolerance: {absolute: "0.01"}
      source: mean of 10 seeds, expected_results/analysis_allo_discrete.csv
