# yaml-language-server: $schema=../feitian.schema.json
name: noisy-neighbour
question: What does one tenant's batch do to another's web pages, and do quotas and classes of traffic isolate them?
description: >-
  A shop of one tenant reads rows and pictures for its pages. After 90 s another tenant runs queries over 8 GB and sorts, on
  the same machines, disks and network. With classes, the batch's transfers give way; with the quota, it never has more than half of
  the CPUs.
seed: 9
duration: 2m
warmup: 70s
sample_every: 2s

cluster:
  racks: 5
  machines_per_rack: 3
  machine: {cores: 24, memory: 96GiB, disks: 3, disk: hdd-2tb, nic: 10Gbit/s}
  network: {kind: tree, oversubscription: 4}
  sharing: {classes: true}
  clients: {machines: 3}

pangu: {dataset: {bytes: 8GB, file_size: 256MiB}}
fuxi:
  schedule:
    groups: [{name: platform, minimum: 50%}, {name: batch, maximum: 50%, users: [batch]}]
ots:
  workers: 5
  storage: {cache: 8MiB}
  tables:
    - {name: products, records: 200000, fields: 5, partitions: 10}
oss: {}
ecs: {hosts: {resources: {cpu: 8, memory: 32GiB}}}
ace:
  applications:
    - name: shop
      flavour: c-large
      instances: 5
      pages:
        home: {steps: [{kind: read-row, table: products}, {kind: compute, time: 20ms}]}
        product:
          steps: [{kind: read-row, table: products}, {kind: get-object, bucket: pictures, objects: 200}, {kind: compute, time: 20ms}]

load:
  - {kind: web, name: users, application: shop, start: 45s, arrival: {kind: poisson, rate: 20/s}, pages: {home: 1, product: 1}}
  - kind: fuxi-jobs
    name: batch
    clients: 3
    start: 90s
    jobs:
      # The three sorts have 90 maps, which ask for 360 cores: more than the quota.
      - kind: mapreduce
        name: sort
        user: batch
        group: batch
        map: {input: {files: /dataset/*, split: 256MiB}, resources: {cpu: 4, memory: 8GiB}, rate: 200MB/s, output: {ratio: 1}}
        reduce: {instances: 16, resources: {cpu: 4, memory: 8GiB}, rate: 200MB/s, output: {to: pangu, ratio: 1}}

expect:
  - ace.errors_ratio < 0.01

sweep:
  cluster.sharing.classes: [true, false]
  fuxi.schedule.groups[1].maximum: [50%, 100%]
