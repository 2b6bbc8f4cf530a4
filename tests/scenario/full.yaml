name: corpus
seed: 1
duration: 1h
warmup: 1m
cluster:
  racks: 4
  machines_per_rack: 5
  machine: {cores: 8, disks: 2, disk: hdd-2tb, nic: 10Gbit/s}
  network: {kind: tree, oversubscription: 4}
pangu:
  replicas: 3
  placement: pangu
  dataset: {bytes: 1TB, file_size: 1GiB}
load:
  - {kind: write, name: ingest, file_size: 1GiB, arrival: {kind: poisson, rate: 2/s}}
  - kind: read
    name: serving
    clients: 4
faults:
  - {kind: rack-power-loss, at: 10m, duration: 30m, target: {rack: r3}}
  - {kind: disk-fail, distribution: {kind: weibull, shape: 0.7, scale: 3year}, replace_after: null, target: {role: pangu.chunkserver, mode: percent, value: 5%}}
expect:
  - pangu.chunks_lost == 0
  - pangu.chunk_repair_after_detection_s.p95 < 30m
sweep:
  pangu.replicas: [2, 3]
question: "Is it 'no', 1:30 or 飞天?"
