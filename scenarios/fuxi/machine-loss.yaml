# yaml-language-server: $schema=../feitian.schema.json
name: machine-loss
question: Two machines die under a sort. What is read and shuffled again, and how much later is the job done?
description: Input, shuffle and output rates with and without killed workers, after Dean and Ghemawat, OSDI 2004, figure 3.
duration: 70s
cluster: {racks: 4, machines_per_rack: 5, machine: {cores: 2, disks: 2, nic: 1Gbit/s}}
pangu: {dataset: {bytes: 10GiB}}
fuxi: {}
load:
  - kind: fuxi-jobs
    clients: 1
    limit: 1
    jobs:
      - kind: mapreduce
        name: sort
        streaming: true
        map: {input: {files: /dataset/*, split: 64MiB}, rate: 32MB/s, resources: {cpu: 1}, output: {ratio: 1}}
        reduce: {instances: 20, rate: 50MB/s, resources: {cpu: 1}, output: {to: pangu, ratio: 1}}
variants:
  normal: {}
  killed: {faults: [{kind: machine-crash, at: 15s, duration: 10s, target: {machine: "r[23]/m4", mode: all}}]}
show: [fuxi.job_completion_s.max, fuxi.reruns_count]
expect:
  - fuxi.jobs_finished_count == 1
  - fuxi.reruns_count <= 24  # A map takes over 2 s, so each of the four lost cores has finished at most six.
