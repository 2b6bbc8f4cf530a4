# yaml-language-server: $schema=../feitian.schema.json
name: scale-out
question: Does the throughput of all clients together grow with the cluster, from 20 to 100 servers?
description: >-
  Each server brings a client machine that writes one file of a chunk after the other and another that
  reads, so that the offered load grows with the cluster. Run with `feitian sweep scenarios/pangu/scale-out.yaml`;
  `feitian run` takes the smallest cluster.
seed: 42
duration: 10s
warmup: 3s

cluster:
  racks: 4
  machines_per_rack: 5
  machine: {cores: 24, memory: 96GiB, disks: 12, disk: hdd-2tb, nic: 10Gbit/s}
  network: {kind: tree, oversubscription: 4}
  clients: {per_server: 0.5, nic: 10Gbit/s}

pangu:
  replicas: 3
  placement: pangu
  # Files of one chunk: 50 GB for each of the smallest cluster's servers.
  dataset: {bytes: 1TB, file_size: 64MiB}

load:
  - {kind: write, name: ingest, clients_per_server: 0.5, file_size: 64MiB}
  - {kind: read, name: serving, clients_per_server: 0.5}

expect:
  - pangu.operations_failed_count == 0

sweep:
  cluster.racks: [4, 10, 20]
