name: batch-that-waits-for-a-machine-that-left
question: Does a rollout go on when the only machine of its batch is down, and is decommissioned meanwhile?
seed: 7
duration: 26s
sample_every: 26s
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
  drain: {bandwidth: 6MB/s, retry_after: 500ms, linger: 500ms}
  client: {call_deadline: 300ms, data_deadline: 500ms, deadline: 5s, avoid: 400ms, backoff: 20ms, backoff_max: 200ms}
  dataset: {bytes: 16MiB, file_size: 2MiB}
fuxi:
  masters: 2
  session: 1200ms
  rebuild: 1s
  call: 500ms
  retry: 200ms
  drain: 500ms
  heartbeat: {every: 300ms, timeout: 900ms, scan: 150ms}
  application_master: {cores: 0.5, start: 100ms, attempts: 30}
  tubo: {process_start: 100ms, allocation_timeout: 3s, launch_timeout: 500ms}
  disable: {reenable_after: 1s}
  jobs: {attempts: 40, adopt_timeout: 600ms}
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
  log: {heartbeat: 100ms, election_timeout: 250ms, election_spread: 120ms, lease: 250ms}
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
  at: 1902492us
  duration: 20808us
  target: {machine: r0/m0}
- kind: machine-crash
  at: 326092us
  duration: 430745us
  target: {machine: r1/m1}
- kind: process-crash-at
  at: 2429057us
  duration: 3342848us
  restart_after: 228095us
  point: after-sync
  machine: true
  count: 4
  target: {role: nuwa.server, machine: r0/m1}
- kind: process-crash-at
  at: 5072818us
  duration: 925977us
  restart_after: 1205us
  point: after-sync
  machine: true
  count: 4
  target: {leader: pangu.master}
- kind: process-crash-at
  at: 4426595us
  duration: 1511900us
  restart_after: 61505us
  point: after-sync
  machine: true
  count: 1
  target: {role: zhongkui.authority, machine: r2/m0}
- kind: disk-slow
  at: 984433us
  duration: 57023us
  factor: 3.4
  target: {machine: r2/m0, mode: one}
- kind: disk-slow
  at: 3628107us
  duration: 447213us
  factor: 20.7
  target: {machine: r0/m0, mode: one}
- kind: disk-slow
  at: 1067565us
  duration: 784256us
  factor: 2.0
  target: {machine: r2/m0, mode: one}
- kind: link-loss
  at: 4904347us
  duration: 436982us
  target: {machine: r0/m0}
- kind: link-loss
  at: 3757364us
  duration: 515669us
  target: {machine: r2/m1}
- kind: link-loss
  at: 4570818us
  duration: 30899us
  target: {machine: r1/m1}
- kind: network-reorder
  at: 1659191us
  duration: 1821263us
  share: 0.334
  gap: 2696us
  target: {machine: r1/m0}
- kind: clock-strobe
  at: 960796us
  duration: 316227us
  by: 1012542us
  interval: 143620us
  target: {leader: shennong.master}
- kind: clock-drift
  at: 3666946us
  duration: 562758us
  ppm: 1287
  target: {machine: r0/m1}
- kind: process-slow
  at: 4438718us
  duration: 145421us
  factor: 10.8
  target: {role: shennong.monitor, machine: r0/m0}
- kind: process-slow
  at: 4494684us
  duration: 82925us
  factor: 10.8
  target: {role: fuxi.worker, machine: r0/m0}
- kind: process-restart-storm
  at: 2261001us
  duration: 762199us
  interval: 42087us
  target: {role: fuxi.tubo, machine: r1/m0}
- kind: process-restart-storm
  at: 1304507us
  duration: 1378283us
  interval: 24737us
  target: {role: dayu.source, machine: r0/m1}
- kind: process-restart-storm
  at: 1313991us
  duration: 421500us
  interval: 34027us
  target: {role: fuxi.worker, machine: r1/m1}
- kind: operator-rolling-restart
  at: 2047054us
  duration: 1569897us
  down: 175885us
  pause: 10773us
  target: {role: pangu.chunkserver, mode: all}
- kind: operator-rolling-restart
  at: 1804586us
  duration: 496445us
  down: 25860us
  pause: 50024us
  pause_after: 1
  pause_for: 616884us
  rollback: false
  target: {role: fuxi.jobmaster, mode: all}
- {kind: network-message, source: r2/m0, target: r0/m0, number: 10, effect: delay, until: 6000000us, delay: 102958us}
- {kind: network-message, source: r2/m0, target: r0/m0, number: 19, effect: lose, until: 6000000us}
- kind: rack-power-loss
  at: 2719067us
  duration: 735277us
  target: {rack: r2}
- kind: process-runaway
  at: 4248411us
  duration: 1415262us
  cores: 4
  target: {role: dayu.node, machine: r1/m0}
- kind: machine-crash
  at: 800ms
  duration: 4500ms
  target: {machine: r3/m0}
- kind: machine-crash
  at: 6000000us
  target: {machine: r2/m1}
load:
- kind: fuxi-service
  name: users
  arrival: {kind: poisson, rate: 3/s}
  warm: 2s
  stop: 21s
  writes: 0.3
  deadline: 5s
  processes: 1
  service:
    name: kv
    roles:
      server:
        instances: 5
        resources: {cpu: 1}
        service: 4ms
    partitions: {keys: 600, count: 5}
- kind: fuxi-jobs
  name: jobs
  arrival: {kind: constant, rate: 1/s}
  limit: 3
  jobs:
  - job:
      kind: dag
      name: long
      tasks:
        work:
          instances: 6
          time: 2s
          resources: {cpu: 1, memory: 1GB}
        sum:
          instances: 1
          time: 100ms
          after:
            work: {pattern: none}
          resources: {cpu: 0.5, memory: 1GB}
- {kind: key-rotation, name: keys, start: 2s, every: 2s, stop: 5s}
check:
  profile: none
  faults_until: 6s
  converge: 12s
  budget: {servers_down: 1}
  ties: true
  liveness:
    after: 6000000us
    core: [r0/m0, r0/m1, r1/m0, r1/m1, r2/m0, r3/m0, r3/m1, r4/m0, r4/m1, clients/m0, clients/m1]
    elide: true
