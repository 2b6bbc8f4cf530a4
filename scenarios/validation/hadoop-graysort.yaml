# yaml-language-server: $schema=../feitian.schema.json
name: hadoop-graysort
question: Does the model of a sort hold on a cluster and for a program that it was not made for?
description: >-
  Yahoo, "Hadoop Sorts a Petabyte in 16.25 Hours and a Terabyte in 62 Seconds", 2009: 100 TB on 3,452 machines in 173
  minutes, in 190,000 maps and 10,000 reduces, with two copies of the output. The machines have eight cores, 8 GB, four
  SATA disks and a gigabit NIC; 40 of them share eight gigabits to the core. Here 20 machines in ten racks have as much
  for each: 29 GB, 55 maps of 526 MB, three reduces of 10 GB, and 200 Mbit/s to the core. A map has 52.6 kB for each of
  the 10,000 reduces. Of a reduce's 10 GB its memory holds a fourteenth, so that all of it goes to the disks and back.
  Nothing is fitted: the constants of the sort are those of mapreduce-sort-disks, and none was changed after this sort was
  first simulated. Not published are the disks (1 TB disks of 2008 read about 100 MB/s) and the workers (1 GB each, as
  many as the memory allows). The page cache was added later, and corrected while this sort missed its tolerance. This run
  is just outside it; others are up to a tenth faster.
seed: 42
duration: 5h
sample_every: 20s

cluster:
  racks: 10
  machines_per_rack: 2
  machine:
    cores: 8
    memory: 8GB
    disks: 4
    disk: {capacity: 1TB, read_bandwidth: 100MB/s, write_bandwidth: 100MB/s}
    nic: 1Gbit/s
  network: {kind: tree, oversubscription: 5}
  clients: {machines: 1}

pangu:
  replicas: 2
  dataset: {bytes: 578.6GB, file_size: 526MB}
  # A reduce takes longer than the usual ten minutes to write its 10 GB.
  client: {deadline: 5h}

fuxi:
  resources: {reserved_memory: 1GB}

load:
  - kind: fuxi-jobs
    name: sort
    clients: 1
    limit: 1
    start: 20s
    jobs:
      - kind: sort
        name: graysort
        input: /dataset/*
        split: 526MB
        reduces: 58
        cpu: 1
        memory: 1GB
        map_rate: 40MB/s
        reduce_rate: 40MB/s
        # As Hadoop does. Where reduces run then depends on chance, which changes the time by some per cent; reduces that
        # start after the last map are spread evenly, and the sort takes 9,167 s.
        streaming: true
        sort: {part: 52.6kB}

expect:
  - fuxi.jobs_finished_count == 1
  - fuxi.jobs_unaccounted_count == 0

validation:
  source: Yahoo, "Hadoop Sorts a Petabyte in 16.25 Hours and a Terabyte in 62 Seconds", developer.yahoo.com, 2009
  quick: false
  quantities:
    - quantity: time of the sort
      class: prediction
      metric: fuxi.job_completion_s.max
      published: 173m
      tolerance: 10%
      source: table of results, 100 TB
      known_gap:
        simulated: 9331s
        reason: the model sorts about a tenth too fast, and the cause was not found; chance decides whether a run is within 10 %
