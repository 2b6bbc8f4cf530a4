name: check-returns-pg10-seed-153
question: 'Does PG10 hold: masters have a good replica dropped only where enough others are left?'
seed: 153
duration: 1597ms
cluster:
  racks: 5
  machines_per_rack: 1
  machine: {cores: 8, memory: 32GiB, disks: 1, disk: ssd-1tb, nic: 10Gbit/s}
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
  report_every: 1500ms
  scrub: {every: 1500ms}
  election: {session: 800ms, retry: 100ms}
  heartbeat: {every: 200ms, timeout: 800ms, scan: 100ms}
  repair: {delay: 300ms, retry_after: 200ms, dispatch_cost: 1ms, rate: 20MB/s}
  client: {call_deadline: 300ms, data_deadline: 500ms, deadline: 5s, avoid: 400ms, backoff: 20ms, backoff_max: 200ms}
load:
- {kind: append, name: log, record_size: 64KiB, clients: 4, think: 10ms, stop: 2500ms}
check:
  profile: none
  faults_until: 2500ms
  converge: 5s
  budget: {servers_down: 1, disks_lost: 0, replicas: 3}
  ties: false
  invariants: [PG10]
faults:
- kind: network-partition
  at: 176741us
  duration: 286632us
  direction: both
  among: nuwa.server
  split: majority
  target: {leader: nuwa.server}
- kind: network-delay
  at: 65443us
  duration: 12574us
  delay: 24285us
  named: true
  target: {machine: r2/m0}
- kind: process-restart-storm
  at: 425374us
  duration: 45872us
  interval: 230521us
  target: {leader: nuwa.server}
- kind: operator-rolling-restart
  at: 375453us
  duration: 1569897us
  down: 7540us
  pause: 20427us
  pause_after: 2
  pause_for: 218101us
  rollback: false
  target: {role: zhongkui.authority, mode: all}
- kind: operator-rolling-restart
  at: 346528us
  duration: 1948144us
  down: 34007us
  pause: 83454us
  pause_after: 2
  pause_for: 565685us
  rollback: true
  target: {role: pangu.master, mode: all}
- kind: disk-bitrot
  at: 563262us
  target: {machine: r2/m0, mode: one}
- kind: disk-sector-error
  at: 1533845us
  target: {machine: r4/m0, mode: one}
