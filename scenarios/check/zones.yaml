# yaml-language-server: $schema=../feitian.schema.json
extends: tables.yaml
name: check-zones
question: Is every acknowledged write kept, and does service resume, when whole zones are lost or cut off?
description: >-
  For `feitian check`: the cell of `check/tables.yaml` on three zones of two racks, with one replica of each chunk in each zone.
  Besides all other faults, zones lose power and are cut off, and in some seeds one zone never returns. Clients in all zones keep
  histories of files, rows and Nuwa's files.
duration: 26s
sample_every: 26s

cluster:
  racks: 6
  machines_per_rack: 1
  zones: 3

zhongkui: {servers: 3}
pangu:
  spread: {zone: 1}
  dataset: {bytes: 8MiB, file_size: 2MiB}
fuxi: {masters: 3}

load:
  - {kind: table-history, name: rows, clients: 3, operations: 25, files: 3, groups: 2, think: 200ms, start: 3s, ratios: {get: 3, put: 1, swap: 2, delete: 1}}
  - {kind: nuwa-history, name: files, clients: 3, operations: 15, files: 2, think: 500ms}
  - {kind: write, name: chunks, file_size: 1500KiB, clients: 3, think: 3s, stop: 14s}
  - {kind: read, name: reads, read_size: 256KiB, clients: 3, think: 2s, stop: 24s}
  # By then everything must have recovered.
  - {kind: table-history, name: late-rows, clients: 3, operations: 3, files: 2, groups: 1, think: 50ms, start: 21s}

check: {faults_until: 12s, converge: 8s}
