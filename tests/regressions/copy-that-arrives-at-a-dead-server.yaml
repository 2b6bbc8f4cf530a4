name: copy-that-arrives-at-a-dead-server
question: Does the master keep a good replica when a copy has arrived at a server that it had declared dead meanwhile?
seed: 15
duration: 2514ms
cluster:
  racks: 4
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
  chunk_size: 64KiB
  lease: 500ms
  report_every: 40ms
  scrub: {every: 1500ms}
  election: {session: 800ms, retry: 100ms}
  heartbeat: {every: 200ms, timeout: 800ms, scan: 100ms, elide: false}
  repair: {delay: 0s, retry_after: 200ms, dispatch_cost: 1ms, rate: 20MB/s}
  client: {call_deadline: 300ms, data_deadline: 500ms, deadline: 5s, avoid: 400ms, backoff: 20ms, backoff_max: 200ms}
  dataset: {bytes: 256KiB, file_size: 128KiB}
load:
- {kind: append, name: log, record_size: 16KiB, clients: 2, think: 20ms, stop: 2500ms}
- {kind: write, name: files, file_size: 96KiB, clients: 1, think: 50ms, stop: 2500ms}
- {kind: block-history, name: volumes, clients: 2, files: 2, file_size: 32KiB, max_opens: 12, operations: 3, think: 10ms, stop: 2500ms}
check:
  profile: none
  faults_until: 2200ms
  converge: 500ms
  budget: {servers_down: 1, disks_lost: 0, replicas: 3}
  invariants: [PG10]
  ties: true
faults:
- kind: network-loss
  at: 565103us
  duration: 106459us
  loss: 0.129
  named: true
  target: {role: nuwa.server, mode: all}
- kind: network-delay
  at: 943024us
  duration: 214250us
  delay: 10us
  jitter: 169481us
  target: {role: pangu.master, mode: all}
  share: 0.14
- kind: network-flap
  at: 244238us
  duration: 379932us
  period: 20427us
  target: {machine: r2/m0}
- kind: process-restart-storm
  at: 521047us
  duration: 162996us
  interval: 27511us
  target: {leader: nuwa.server}
- kind: process-pause
  at: 176816us
  duration: 1409297us
  target: {role: pangu.chunkserver, machine: r2/m0}
- kind: process-kill
  at: 52826us
  restart_after: 1957720us
  target: {role: pangu.chunkserver, machine: r1/m0}
- kind: process-pause
  at: 19568us
  duration: 1873112us
  target: {role: pangu.chunkserver, machine: r0/m0}
- kind: network-delay
  at: 700ms
  duration: 1500ms
  delay: 60ms
  share: 0.1
  target: {leader: pangu.master}
