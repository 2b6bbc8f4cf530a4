name: last-copy-skips-the-delay
question: Is a chunk with a single copy repaired first, although the repair delay has not passed?
description: Two servers are declared dead together, while the chunks of an earlier loss are being copied.
duration: 10s
cluster: {racks: 7, machines_per_rack: 1, machine: {disks: 1, disk: ssd-1tb}}
pangu:
  placement: rack-spread
  chunk_size: 1MiB
  dataset: {bytes: 200MiB, file_size: 10MiB}
  heartbeat: {every: 100ms, timeout: 500ms, scan: 100ms}
  repair: {delay: 3s, per_cluster: 1, rate: 40MB/s, dispatch_cost: 0s}
faults:
  - {kind: machine-crash, at: 1s, target: {machine: r6/m0}}
  - {kind: machine-crash, at: 3800ms, target: {machine: r5/m0}}
  - {kind: machine-crash, at: 3800ms, target: {machine: r4/m0}}
check: {profile: none, keep_faults: true, invariants: [PG12]}
