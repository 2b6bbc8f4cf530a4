# yaml-language-server: $schema=../feitian.schema.json
name: attack
question: A compromised machine tries forged, stolen, altered and outdated capabilities on Nuwa, Pangu and the authority. Does any get through?
description: >-
  The attacker holds one narrow capability with its key and has copied a privileged user's capability without the key. It tries
  everything that there is to try, on every server in turn, while ordinary users work. Each rejection is reported with its reason.
seed: 42
duration: 3m
sample_every: 5s

cluster:
  racks: 4
  machines_per_rack: 5
  machine: {cores: 8, disks: 4, disk: hdd-2tb, nic: 10Gbit/s}
  clients: {machines: 6}

pangu:
  replicas: 3
  dataset: {bytes: 100GB, file_size: 256MiB}

load:
  - {kind: read, name: readers, read_size: 4MiB, arrival: {kind: poisson, rate: 10/s}}
  - {kind: write, name: writers, file_size: 64MiB, arrival: {kind: poisson, rate: 1/s}}
  - {kind: nuwa, name: users, ratios: {get: 4, put: 1}, arrival: {kind: poisson, rate: 50/s}, sessions: 20}
  - {kind: attack, name: mallory, machine: r3/m4, start: 10s, arrival: {kind: poisson, rate: 20/s}}

expect:
  - zhongkui.unauthorised_count == 0
  - zhongkui.attempts_count > 1000
  - pangu.wrong_bytes_count == 0
