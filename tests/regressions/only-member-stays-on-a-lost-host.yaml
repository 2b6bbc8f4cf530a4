extends: ../../scenarios/check/instances.yaml
name: only-member-stays-on-a-lost-host
question: Is a database allowed to have no primary while the only local disk with its commits is unreachable?
description: No other host can take over, although each runs an agent of RDS.
duration: 30s
rds:
  databases:
    - name: bank
      cores: 1
      memory: 64MiB
      disk: 1GiB
      standby: false
      local_disk: true
      first_leader: {machine: r3/m1}
      dataset: {kind: bank}
      storage: {buffer: 1MiB, log: 64KiB}
      replication: {standby_timeout: 400ms, heartbeat: 150ms, session: 800ms, retry: 100ms}
load:
  - {kind: rds-bank, name: bank, database: bank, clients: 1, operations: 5, think: 100ms}
faults:
  - {kind: machine-crash, at: 6s, target: {machine: r3/m1}}
check:
  profile: none
  faults_until: 6s
  converge: 10s
  liveness:
    after: 6s
    core: [r0/m0, r0/m1, r1/m0, r1/m1, r2/m0, r2/m1, r3/m0, clients/m0, clients/m1, clients/m2]
