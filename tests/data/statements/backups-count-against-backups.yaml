# That enabling backups starts some does not make them a trade-off, and the comparison must not repeat the same two times.
name: backups-count-against-backups
duration: 15m
cluster: {racks: 4, machines_per_rack: 3, machine: {cores: 4}}
fuxi: {}
load:
  - {kind: fuxi-jobs, clients: 1, limit: 1, jobs: [{name: scan, tasks: {map: {resources: {cpu: 1}, instances: 44, time: 40s}}}]}
faults: [{kind: machine-slow, at: 0s, factor: 10, target: {machine: r2/m2}}]
sweep: {fuxi.jobs.backup.enabled: [false, true]}
