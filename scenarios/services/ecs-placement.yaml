# yaml-language-server: $schema=../feitian.schema.json
name: ecs-placement
question: Which placement policy rejects the fewest instances, needs the fewest hosts, and loses least with a rack?
description: >-
  For `feitian compare`. Users request four fifths of the CPUs of 40 hosts, in instances of seven flavours. worst-fit
  leaves a little room on every host, and the largest flavour needs a third of one: it is rejected. best-fit keeps
  whole hosts free, and puts more instances into one rack. An empty host still serves Pangu, so it saves little energy.
  Add first-fit and random to the sweep to compare them too.
seed: 33
runs: 3
duration: 12m
sample_every: 10s
warmup: 6m

cluster:
  racks: 5
  machines_per_rack: 8
  machine: {cores: 32, memory: 128GiB, disks: 2, disk: ssd-1tb, nic: 25Gbit/s}
  clients: {machines: 1}

pangu: {}
fuxi: {}
ecs:
  hosts: {resources: {cpu: 24, memory: 96GiB}}

load:
  - kind: ecs-instances
    name: tenants
    arrival: {kind: poisson, rate: 1.3/s}
    lifetime: {kind: exponential, mean: 3m}
    flavours: {g-2xlarge: 2, g-xlarge: 2, g-large: 2, c-xlarge: 2, c-large: 2, r-large: 2, t-small: 1}

expect:
  - ecs.rejected_cores_ratio < 0.1
  - ecs.start_s.p95 < 10s

show: [ecs.rejected_cores_ratio, ecs.used_hosts_ratio, ecs.largest_rack_ratio]

sweep:
  ecs.placement: [best-fit, worst-fit]
