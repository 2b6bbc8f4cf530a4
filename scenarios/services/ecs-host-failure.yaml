# yaml-language-server: $schema=../feitian.schema.json
name: ecs-host-failure
question: How long are users without their instances when a host dies, and when a whole rack does?
description: >-
  Sixty instances write to their disks, spread over the racks. After 60 s a host crashes, after 130 s a rack loses power.
  The master declares a host dead after 18 s without a heartbeat. Then its instances boot on other hosts in 4 s, with their
  disks, which are files of Pangu: each reads again all that it had flushed. When the rack is down some boot later, because
  they read their image from a server that is down too, or are sent to a host of the same rack first.
seed: 31
duration: 200s
sample_every: 1s
warmup: 30s

cluster:
  racks: 5
  machines_per_rack: 4
  machine: {cores: 32, memory: 128GiB, disks: 4, disk: ssd-1tb, nic: 10Gbit/s}
  clients: {machines: 2}

pangu: {}
fuxi: {}
ecs: {placement: worst-fit}

load:
  - kind: ecs-instances
    name: shops
    clients: 60
    lifetime: 1h
    flavours: {g-large: 3, g-xlarge: 1}
    disk_writes: 0.5
    spread: true

faults:
  - {kind: machine-crash, at: 60s, duration: 40s, target: {machine: r2/m1}}
  - {kind: rack-power-loss, at: 130s, duration: 40s, target: {rack: r3}}

expect:
  - ecs.outage_s.open == 0
  - ecs.outage_s.max < 40s  # no boot waits for the rack: 18 s to detect, timeouts of 6 s at its servers, and the boot
  - ecs.flushed_lost_count == 0
