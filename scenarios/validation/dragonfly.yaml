# yaml-language-server: $schema=../feitian.schema.json
name: dragonfly
question: Does it matter how many machines want the same file when they share it peer to peer?
description: >-
  The experiment by which Alibaba describes Dragonfly (20 April 2016): a file of 200 MB for clients with 200 Mbit/s each.
  With Dragonfly it takes them about 12 s on average, however many download at once (up to 7,000); without, the more the
  longer, until the two sources with 2 Gbit/s give up at 1,200. Here a job needs a package of 200 MB on each of 100 machines,
  and of 400; pieces have 4 MB, as Dragonfly's. A NIC needs 8 s for it. There are no sources beside the clients; each chunk
  is stored in Pangu on three of these machines. Without peers (fuxi.spread.peers=false) it takes 100 machines 128 s on
  average.
seed: 42
duration: 30m

cluster:
  racks: 10
  machines_per_rack: 10
  machine: {cores: 4, memory: 16GB, disks: 12, disk: hdd-2tb, nic: 200Mbit/s}
  network: {kind: tree, oversubscription: 1}
  clients: {machines: 1}

pangu:
  # Temporary copies would be another way to spread it.
  hot: null
  dataset: {bytes: 200MB, file_size: 200MB}

fuxi:
  spread: {piece: 4MB}

load:
  - kind: fuxi-jobs
    name: deploy
    clients: 1
    limit: 1
    start: 5s
    jobs:
      - name: app
        tasks:
          # No machine has room for two.
          start: {instances: 100, time: 1s, package: /dataset/000000000, resources: {cpu: 3, memory: 4GB}}

expect:
  - fuxi.jobs_finished_count == 1

validation:
  source: What is Dragonfly, d7y.io (Alibaba), experiment of 20 April 2016
  quick: false
  quantities:
    - quantity: mean time of a download by 100 machines
      class: prediction
      metric: fuxi.package_fetch_s.mean
      published: 12s
      tolerance: 20%
      source: figure, about 12 s
    - quantity: mean time of a download by 400 machines
      class: prediction
      metric: fuxi.package_fetch_s.mean
      given: &many {cluster.machines_per_rack: 40, "load[0].jobs[0].tasks.start.instances": 400}
      published: 12s
      tolerance: 20%
      source: figure, about 12 s
    - quantity: how much longer it takes 400 machines than 100
      class: prediction
      metric: fuxi.package_fetch_s.mean
      given: *many
      more_than: {}
      published: 0%
      tolerance: {absolute: 5%}
      source: figure, always about the same
      known_gap:
        simulated: 8.3%
        reason: >-
          Both times are within 12 % of the published one, but they grow with the machines. The likely cause is that a piece
          passes more peers before all have it, which the published figure is too coarse to show.
