# yaml-language-server: $schema=./feitian.schema.json
name: instances
question: How long are users without their virtual machines when a host crashes, and how much do neighbours slow each other down?
seed: 42
duration: 5m
sample_every: 1s
warmup: 1m

cluster:
  racks: 4
  machines_per_rack: 3
  machine: {cores: 16, memory: 128GiB, disks: 2, disk: ssd-1tb, nic: 10Gbit/s}
  clients: {machines: 1}

pangu: {}      # keeps disks and images
fuxi: {}       # says which machines are hosts
ecs:
  hosts: {oversubscription: 2}      # two vCPUs for each core
  placement: worst-fit              # spreads instances, so the host that crashes has some

load:
  - kind: ecs-instances
    arrival: {kind: poisson, rate: 0.5/s}
    lifetime: {kind: exponential, mean: 2m}
    flavours: {g-large: 3, c-xlarge: 2, r-large: 1}
    cores_busy: 60%
    memory_write: 100      # MB/s: what a migration sends again
    changes: {migrate: 1, reboot: 1}
    change_every: {kind: exponential, mean: 2m}

faults:
  - {kind: machine-crash, at: 2m, duration: 1m, target: {machine: r0/m1}}

shennong:
  inspect: 5s
  period: 5s
  rules:
    - {name: host-silent, kind: absence, metric: machine.cpu_busy_ratio, above: 15s, detects: [machine-crash]}
    - {name: host-crowded, kind: threshold, metric: ecs.stolen_ratio, above: 10%, for: 20s}
    - {name: no-host, kind: threshold, metric: ecs.instances_waiting_count, above: 0.5, for: 30s}

expect:
  - ecs.outage_s.max < 1m
  - ecs.rejected_count == 0
