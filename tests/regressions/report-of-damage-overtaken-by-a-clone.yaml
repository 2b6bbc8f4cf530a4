name: report-of-damage-overtaken-by-a-clone
question: Does a fresh clone stay when a late report says that the replica before it was damaged?
seed: 10040
duration: 4782ms
cluster:
  racks: 6
  machines_per_rack: 1
  machine: {cores: 8, memory: 32GiB, disks: 1, disk: ssd-1tb, nic: 10Gbit/s}
  network: {kind: tree, oversubscription: 4, stall_timeout: 500ms}
  clients: {machines: 4}
kuafu: {keepalive: 500ms, retransmit: 20ms}
nuwa:
  servers: 3
  session: 800ms
  request_deadline: 200ms
  retry: 30ms
  backoff_max: 150ms
  log: {heartbeat: 60ms, election_timeout: 120ms, election_spread: 60ms, lease: 120ms}
pangu:
  log: {nvram: false}
  masters: 3
  replicas: 3
  chunk_size: 1MiB
  lease: 500ms
  report_every: 500ms
  scrub: {every: 1s}
  election: {session: 800ms, retry: 100ms}
  heartbeat: {every: 100ms, timeout: 400ms, scan: 50ms}
  repair: {delay: 0s, retry_after: 200ms, dispatch_cost: 1ms, rate: 20MB/s}
  client: {call_deadline: 300ms, data_deadline: 500ms, deadline: 5s, avoid: 400ms, backoff: 20ms, backoff_max: 200ms}
  dataset: {bytes: 8MiB, file_size: 2MiB}
  hot: {copies: 2, window: 500ms, above: 3, idle: 500ms}
load:
- {kind: append, name: log, record_size: 128KiB, clients: 2, think: 100ms, stop: 4s}
- {kind: log-history, name: journal, logs: 2, clients: 2, record_size: 4KiB, think: 300ms, keep: 600ms, stop: 4s}
- {kind: block-history, name: volumes, clients: 1, files: 2, file_size: 32KiB, max_opens: 6, operations: 8, think: 70ms, stop: 4s}
check:
  profile: none
  faults_until: 3500ms
  converge: 1s
  budget: {servers_down: 1, disks_lost: 0, replicas: 3}
  invariants: [PG10]
  ties: true
faults:
- kind: process-kill
  at: 711496us
  restart_after: 44348us
  target: {role: pangu.master, machine: r2/m0}
- kind: process-kill
  at: 1485037us
  restart_after: 63343us
  target: {role: pangu.master, machine: r2/m0}
- kind: process-kill
  at: 461868us
  restart_after: 25980us
  target: {role: zhongkui.authority, machine: r0/m0}
- kind: process-kill
  at: 280134us
  restart_after: 3657us
  target: {role: pangu.master, machine: r0/m0}
- kind: process-kill
  at: 1809243us
  restart_after: 15220us
  target: {leader: nuwa.server}
- kind: process-kill
  at: 1706572us
  restart_after: 25980us
  target: {role: kuafu.proxy, machine: r4/m0}
- kind: machine-crash
  at: 1842057us
  duration: 2560us
  target: {machine: r0/m0}
- kind: process-pause
  at: 1929497us
  duration: 112818us
  target: {role: nuwa.server, machine: r0/m0}
- kind: process-crash-at
  at: 2107614us
  duration: 1390769us
  restart_after: 1617us
  point: before-sync
  machine: true
  count: 4
  target: {role: pangu.master, machine: r2/m0}
- kind: process-crash-at
  at: 367619us
  duration: 3132020us
  restart_after: 361us
  point: after-sync
  machine: false
  count: 3
  target: {role: pangu.master, machine: r1/m0}
- kind: process-crash-at
  at: 762270us
  duration: 2690675us
  restart_after: 47055us
  point: after-sync
  machine: false
  count: 3
  target: {leader: nuwa.server}
- kind: memory-leak
  at: 211683us
  duration: 106459us
  leak_rate: 1209779MB/s
  target: {role: nuwa.server, machine: r1/m0}
- kind: disk-bitrot
  every: 250ms
  until: 3500ms
  target: {role: pangu.chunkserver, mode: one}
- kind: disk-sector-error
  every: 400ms
  until: 3500ms
  target: {role: pangu.chunkserver, mode: one}
- kind: process-kill
  every: 450ms
  until: 2800ms
  restart_after: 700ms
  target: {role: pangu.chunkserver, mode: one}
- kind: network-flap
  at: 1750000us
  period: 298ms
  down: 0.8
  target: {machine: r2/m0}
sample_every: 4782ms
