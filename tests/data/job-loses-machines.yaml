name: machine-loss
question: Two machines die under a job, one of them for good. What runs again, and how much later is the job done?
description: >-
  Instances that ran there are run elsewhere when the FuxiMaster has missed the machines' heartbeats for long enough;
  so are those whose output was only there and is still needed.
seed: 42
duration: 6m
sample_every: 2s

cluster:
  racks: 4
  machines_per_rack: 5
  machine: {cores: 2, memory: 32GiB, disks: 2, disk: hdd-2tb}
  clients: {machines: 2}

fuxi: {}

load:
  - kind: fuxi-jobs
    name: etl
    clients: 1
    limit: 1
    jobs:
      - name: sort
        tasks:
          scan:
            instances: 100
            time: {kind: uniform, low: 20s, high: 40s}
            resources: {cpu: 1, memory: 2GiB}
            output: {bytes: 20MB}
          join:
            instances: 25
            after: scan
            time: {kind: uniform, low: 20s, high: 40s}
            resources: {cpu: 1, memory: 2GiB}
            output: {bytes: 20MB}
          report:
            instances: 10
            after: join
            time: 20s
            resources: {cpu: 1, memory: 2GiB}

faults:
  - {kind: machine-crash, at: 1m, duration: 2m, target: {machine: r1/m4}}
  - {kind: machine-loss, at: 2m, target: {machine: r2/m4}}
