# Dayu's leader failed between the last install of a returned machine and the record that it was back.
name: check-drains-dy6-seed-3013
question: 'Does DY6 hold: with a healthy core, a machine that was offline is brought up to date, and Dayu counts it as back?'
seed: 3013
duration: 18001ms
cluster:
  racks: 5
  machines_per_rack: 2
  machine: {cores: 2, memory: 32GiB, disks: 1, disk: ssd-1tb, nic: 10Gbit/s}
  network: {kind: tree, stall_timeout: 500ms}
  clients: {machines: 2}
kuafu: {keepalive: 500ms, retransmit: 20ms}
nuwa:
  servers: 3
  session: 1200ms
  request_deadline: 300ms
  retry: 30ms
  backoff_max: 200ms
  log: {heartbeat: 100ms, election_timeout: 250ms, election_spread: 120ms, lease: 250ms}
zhongkui: {session: 1200ms, lifetime: 24s, renew_before: 19s, overlap: 24s, skew: 1s}
pangu:
  log: {nvram: false}
  masters: 3
  replicas: 3
  chunk_size: 1MiB
  lease: 500ms
  report_every: 3s
  scrub: {every: 3s}
  election: {session: 1200ms, retry: 100ms}
  heartbeat: {every: 300ms, timeout: 900ms, scan: 100ms}
  repair: {delay: 0s, retry_after: 200ms, dispatch_cost: 1ms, rate: 20MB/s}
  drain: {bandwidth: 3MB/s, retry_after: 500ms, linger: 500ms}
  client: {call_deadline: 300ms, data_deadline: 500ms, deadline: 5s, avoid: 400ms, backoff: 20ms, backoff_max: 200ms}
  dataset: {bytes: 16MiB, file_size: 2MiB}
fuxi:
  masters: 2
  session: 1200ms
  rebuild: 1s
  call: 500ms
  retry: 200ms
  drain: 500ms
  grace: 500ms
  heartbeat: {every: 300ms, timeout: 900ms, scan: 150ms}
  application_master: {cores: 0.5, start: 100ms, attempts: 30}
  tubo: {process_start: 100ms, allocation_timeout: 3s, launch_timeout: 500ms}
  disable: {reenable_after: 1s}
  jobs: {attempts: 40, adopt_timeout: 600ms, batch: 6s}
  schedule: {adjust_every: 1s}
  services: {lease: 2s, renew_every: 500ms, session: 1200ms, startup_timeout: 1s, check_every: 1s, settle: 1s}
shennong:
  session: 1200ms
  inspect: 2s
  period: 2s
  rules:
  - name: machine-silent
    kind: absence
    metric: machine.cpu_busy_ratio
    above: 5s
    detects: [machine-crash]
dayu:
  log: {heartbeat: 100ms, election_timeout: 250ms, election_spread: 120ms, lease: 250ms, send_cpu: 1900us}
  node_timeout: 1500ms
  retry: 200ms
  releases:
  - {module: nuwa, version: '1.0', size: 1MiB}
  - module: shennong
    version: '1.1'
    size: 1MiB
    start: 20ms
    needs: {nuwa: '1.0'}
  strategy: {canary_duration: 100ms, soak: 30ms, batch: 40%}
  commands:
  - kind: upgrade
    at: 1s
    versions: {shennong: '1.1'}
operations:
- kind: machine-drain
  at: 1s
  target: {machine: r4/m1}
- kind: machine-drain
  at: 2s
  target: {machine: r0/m0}
- kind: machine-decommission
  at: 3s
  target: {machine: r2/m1}
- kind: machine-add
  at: 5s
  target: {machine: r4/m1}
faults:
- kind: machine-crash
  at: 800ms
  duration: 4500ms
  target: {machine: r3/m0}
- kind: network-flap
  at: 3000000us
  period: 4462ms
  down: 0.8
  target: {machine: r0/m0}
- kind: process-kill
  target: {party: peer}
  when: {message: dayu.RequestMove, nth: 1, delay: 1us, every: 1, times: 6}
  start: 0us
  until: 5955478us
  restart_after: 44522us
load: []
check:
  focus: [dayu, fuxi]
  profile: none
  faults_until: 6s
  converge: 12s
  budget: {servers_down: 1}
  ties: false
  liveness:
    after: 6000000us
    core: [r0/m1, r1/m0, r1/m1, r2/m0, r3/m0, r3/m1, r4/m0, r4/m1, clients/m0, clients/m1]
    elide: true
    margin: 750ms
  invariants: [DY6]
