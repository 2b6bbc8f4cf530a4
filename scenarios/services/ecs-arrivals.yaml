# yaml-language-server: $schema=../feitian.schema.json
name: ecs-arrivals
question: How many hosts do the virtual machines of a real cloud need over a day, and how much of them stays unallocated?
description: >-
  One in fifty of the virtual machines that users of Azure requested on a day in 2017, with their arrivals and lifetimes.
  Most have 1.75 GiB for each vCPU, and a host has 4 GiB for each. So hosts are full when less than half of their memory
  is allocated: the rest is stranded.
seed: 34
duration: 24h
sample_every: 5m
warmup: 6h

cluster:
  racks: 5
  machines_per_rack: 6
  machine: {cores: 32, memory: 128GiB, disks: 2, disk: ssd-1tb, nic: 25Gbit/s}
  clients: {machines: 1}

pangu: {}
fuxi: {}
ecs:
  # The sizes of the trace.
  flavours:
    a1: {cores: 1, memory: 1.75GiB}
    a2: {cores: 2, memory: 3.5GiB}
    a3: {cores: 4, memory: 7GiB}
    a4: {cores: 8, memory: 14GiB}
    d13: {cores: 8, memory: 56GiB}

load:
  - {kind: ecs-trace, name: azure, format: azure-vm, file: azure_vm_v1/azure_vm_dev.csv.gz, sample: 2%}

expect:
  - ecs.rejected_cores_ratio < 0.01
  - ecs.start_s.p99 < 30s
