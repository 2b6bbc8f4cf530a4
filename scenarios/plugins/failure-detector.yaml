# yaml-language-server: $schema=../feitian.schema.json
name: failure-detector
question: Does an adaptive failure detector find a lost server sooner than a fixed timeout, without needless repairs?
description: >-
  The servers of one rack pause for 2 to 8 s every 20 s, as under long garbage collections, and later a machine of another
  rack is lost. A short timeout finds the loss quickly, but takes the pauses for failures and copies their chunks. A long one
  does neither. phi_accrual.py, a failure detector plug-in, learns a timeout for each server.
  `feitian compare scenarios/plugins/failure-detector.yaml` shows all three. Each server that returns was declared dead by
  mistake, and the repairs beyond those under the long timeout were needless.
seed: 42
runs: 3
duration: 7m

cluster:
  racks: 6
  machines_per_rack: 2
  machine: {disks: 1, disk: hdd-2tb, nic: 10Gbit/s}

pangu:
  dataset: {bytes: 5GB, file_size: 64MiB}
  heartbeat: {elide: false, timeout: 30s, detector: "phi_accrual.py:PhiDetector"}

faults:
  - kind: process-pause
    every: 20s
    duration: {kind: uniform, low: 2s, high: 8s}
    target: {role: pangu.chunkserver, rack: r4, mode: all}
  - {kind: machine-loss, at: 5m, target: {machine: r5/m1}}

show: [pangu.detection_s.max, pangu.servers_returned_count, pangu.replicas_repaired_count]

expect:
  - pangu.chunks_lost == 0

sweep:
  pangu.heartbeat:
    - {timeout: 30s, detector: fixed-timeout}
    - {timeout: 4s, detector: fixed-timeout}
    - {timeout: 30s, detector: "phi_accrual.py:PhiDetector"}
