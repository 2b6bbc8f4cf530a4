# yaml-language-server: $schema=../feitian.schema.json
name: mapreduce-sort-disks
question: Do disks, network and CPUs explain the time of MapReduce's sort?
description: >-
  Dean, Ghemawat, "MapReduce", OSDI 2004, section 5.3: 1 TB sorted on about 1,700 machines with two disks and gigabit
  NICs, in 15,000 maps of 64 MB and 4,000 reduces, at most one reduce on a machine at a time, the output stored twice.
  Here 50 machines with as much for each: 441 maps, 118 reduces, a thirty-fourth of the network's core. A map has 16.8 kB
  for each of the 4,000 reduces. The head of its disk moves twice for every such part, to the index and to the part; with
  one move the sort takes about 440 s. Machines work through the 17 MB/s that section 5.2 measured for a scan (30 GB/s on
  1,764 machines), maps two at a time. The published time includes about a minute for starting the program on all
  machines, which is not simulated. Stragglers are the subject of mapreduce-sort.
  The page cache is turned off, which is a calibration and not a published fact: a machine's 590 MB of output would fit
  into the memory that is assumed free here, and the sort would take a quarter of the measured time. So seeks are one
  possible explanation of that time; mapreduce-sort fits it with the reduces' computation instead.
seed: 42
duration: 40m
sample_every: 10s

cluster:
  racks: 5
  machines_per_rack: 10
  machine:
    cores: 4
    memory: 4GB
    disks: 2
    disk: {capacity: 160GB, read_bandwidth: 40MB/s, write_bandwidth: 40MB/s}
    nic: 1Gbit/s
  network: {kind: tree, oversubscription: 5, core: 4.4Gbit/s}
  clients: {machines: 1}

pangu:
  replicas: 2
  dataset: {bytes: 28224MiB, file_size: 64MiB}

fuxi:
  resources: {reserved_memory: 1.5GB, storage: 40GB, virtual: {map: 2, reduce: 1}}
  jobs: {shuffle: {page_cache: false}}

load:
  - kind: fuxi-jobs
    name: sort
    clients: 1
    limit: 1
    start: 20s
    jobs:
      - kind: mapreduce
        name: sort
        streaming: true
        map:
          input: {files: /dataset/*, split: 64MiB}
          resources: {cpu: 1, memory: 256MB, virtual: {map: 1}}
          rate: 8.5MB/s
          sort: {}
          output: {ratio: 1}
        reduce:
          instances: 118
          resources: {cpu: 1, memory: 512MB, virtual: {reduce: 1}}
          rate: 17MB/s
          sort: {part: 16.8kB}
          output: {to: pangu, ratio: 1}

expect:
  - fuxi.jobs_finished_count == 1
  - fuxi.jobs_unaccounted_count == 0

calibrated: [fuxi.jobs.shuffle.page_cache]

validation:
  source: Dean, Ghemawat, "MapReduce", OSDI 2004, section 5.3
  quick: false
  quantities:
    - quantity: time of the sort
      class: calibrated
      metric: fuxi.job_completion_s.max
      published: 891s
      tolerance: 10%
      source: section 5.3
    - quantity: time with the page cache
      class: calibrated
      metric: fuxi.job_completion_s.max
      published: 891s
      given: {fuxi.jobs.shuffle.page_cache: true}
      tolerance: 10%
      source: section 5.3
      known_gap:
        simulated: 212s
        reason: the workers' memory is not published, and the cluster's other tasks evict no output from the cache here
