name: master-of-queries-that-leads-again
question: Is a query answered whose master was deposed for a moment, and leads again at the same address?
seed: 7
duration: 30s
sample_every: 30s
cluster:
  racks: 4
  machines_per_rack: 2
  machine:
    cores: 8
    memory: 32GiB
    disks: 1
    disk: {write_bandwidth: 500MB/s, read_bandwidth: 500MB/s, seek: 1ms, sync_latency: 5ms, half_duplex: false}
    nic: 10Gbit/s
  network: {kind: tree, stall_timeout: 500ms}
  clients: {machines: 2}
kuafu: {keepalive: 500ms, retransmit: 20ms}
nuwa:
  servers: 3
  session: 800ms
  request_deadline: 200ms
  retry: 30ms
  backoff_max: 150ms
  log: {heartbeat: 60ms, election_timeout: 120ms, election_spread: 60ms, lease: 120ms}
zhongkui: {servers: 1}
pangu:
  log: {nvram: false}
  masters: 3
  replicas: 3
  chunk_size: 1MiB
  lease: 500ms
  writer_lease: 400ms
  report_every: 1500ms
  scrub: {every: 3s}
  election: {session: 800ms, retry: 100ms}
  heartbeat: {every: 200ms, timeout: 800ms, scan: 100ms}
  repair: {delay: 0s, retry_after: 200ms, dispatch_cost: 1ms, rate: 20MB/s}
  client: {call_deadline: 300ms, data_deadline: 500ms, deadline: 5s, avoid: 400ms, backoff: 20ms, backoff_max: 200ms}
fuxi:
  masters: 2
  session: 800ms
  rebuild: 600ms
  grace: 200ms
  call: 300ms
  retry: 100ms
  resources: {reserved_memory: 0B}
  application_master: {cores: 0.5, memory: 1GB, start: 60ms, attempts: 30}
  heartbeat: {every: 150ms, timeout: 700ms, scan: 100ms}
  tubo: {process_start: 40ms, kill: 30ms, watch_every: 200ms, allocation_timeout: 1500ms, launch_timeout: 200ms}
  disable: {blacklist_votes: 2, share: 0.25, reenable_after: 1s}
  jobs:
    snapshot_every: 50ms
    attempts: 40
    adopt_timeout: 600ms
    backup: {check_every: 100ms}
    blacklist: {task_after: 2, max_share: 25%}
    shuffle: {retry: 100ms, window: 50ms, attempts: 2}
odps:
  session: 800ms
  split: 12kB
  exchange_split: 60B
  compile: 5ms
  client: {request_deadline: 15s}
  costs: {start: 100ms}
  worker: {cpu: 1, memory: 1GiB}
  projects:
    default: {queries: 2, storage: 200kB}
  tables:
  - name: sales
    file: ../../scenarios/services/sales.csv
    partitioned_by: [day]
    files: 2
  - {name: shops, file: ../../scenarios/services/shops.csv}
  - {name: totals, file: ../../scenarios/services/shops.csv, columns: 'shop BIGINT, city STRING'}
load:
- kind: odps-queries
  name: queries
  clients: 4
  start: 1s
  stop: 16s
  order: random
  queries: {join: "SELECT c.region, count(*) AS sales, sum(s.quantity) AS items FROM sales s JOIN shops c ON s.shop = c.shop WHERE s.day > '2024-03-02'
      GROUP BY c.region ORDER BY c.region", without: 'SELECT s.sale, c.city FROM sales s LEFT JOIN shops c ON s.shop = c.shop WHERE s.sale % 50
      = 47', items: 'SELECT item, avg(amount) AS mean, max(quantity) AS most FROM sales GROUP BY item HAVING count(*) > 50', overwrite: 'INSERT
      OVERWRITE TABLE totals SELECT shop, item FROM sales WHERE quantity > 7', append: "INSERT INTO TABLE totals SELECT shop, city FROM shops
      WHERE region = 'east'", totals: 'SELECT city, count(*) AS rows_there, min(shop) AS first FROM totals GROUP BY city'}
- kind: odps-queries
  name: after
  clients: 1
  start: 25s
  limit: 2
  queries: {count: SELECT count(*) AS sales FROM sales}
check:
  profile: none
  faults_until: 14s
  converge: 10s
  budget: {servers_down: 1, disks_lost: 0}
  ties: false
  liveness:
    after: 14000000us
    core: [r0/m0, r0/m1, r1/m0, r1/m1, r2/m0, r3/m0, r3/m1, clients/m0, clients/m1]
  invariants: [OD4]
faults:
- kind: machine-crash
  at: 4439148us
  duration: 20808us
  target: {machine: r1/m1}
- kind: machine-crash
  at: 760882us
  duration: 430745us
  target: {machine: r2/m1}
- kind: process-crash-at
  at: 5667801us
  duration: 8104104us
  restart_after: 228095us
  point: after-sync
  machine: true
  count: 4
  target: {role: nuwa.server, machine: r0/m1}
- kind: process-crash-at
  at: 11836576us
  duration: 2162219us
  restart_after: 1205us
  point: after-sync
  machine: true
  count: 4
  target: {leader: nuwa.server}
- kind: process-crash-at
  at: 10328722us
  duration: 3609773us
  restart_after: 61505us
  point: after-sync
  machine: true
  count: 1
  target: {role: pangu.chunkserver, machine: r3/m0}
- kind: disk-slow
  at: 2297011us
  duration: 57023us
  factor: 3.4
  target: {machine: r1/m1, mode: one}
- kind: link-loss
  at: 11443477us
  duration: 436982us
  target: {machine: r0/m0}
- kind: link-loss
  at: 8767184us
  duration: 515669us
  target: {machine: r1/m1}
- kind: link-loss
  at: 10665244us
  duration: 30899us
  target: {machine: r0/m0}
- kind: network-reorder
  at: 3871447us
  duration: 1821263us
  share: 0.334
  gap: 2696us
  target: {machine: r0/m1}
- kind: process-restart-storm
  at: 5275669us
  duration: 762199us
  interval: 42087us
  target: {role: zhongkui.authority, machine: r0/m0}
- kind: process-restart-storm
  at: 3043851us
  duration: 1378283us
  interval: 24737us
  target: {role: fuxi.jobmaster, machine: r3/m1}
- kind: process-restart-storm
  at: 3065980us
  duration: 421500us
  interval: 34027us
  target: {role: fuxi.worker, machine: r1/m1}
- kind: operator-rolling-restart
  at: 4776460us
  duration: 1569897us
  down: 175885us
  pause: 10773us
  target: {role: pangu.master, mode: all}
- kind: operator-rolling-restart
  at: 4210701us
  duration: 496445us
  down: 25860us
  pause: 50024us
  pause_after: 1
  pause_for: 616884us
  rollback: false
  target: {role: fuxi.master, mode: all}
- kind: machine-crash
  at: 14000000us
  target: {machine: r2/m1}
