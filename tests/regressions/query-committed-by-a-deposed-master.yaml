name: query-committed-by-a-deposed-master
question: Is the end of a query published when its master is deposed between the commit and the answer?
seed: 1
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
  ties: true
  liveness:
    after: 14000000us
    core: [r0/m0, r0/m1, r1/m0, r1/m1, r2/m0, r2/m1, r3/m0, r3/m1, clients/m0, clients/m1]
faults:
- kind: process-kill
  at: 12586667us
  restart_after: 103500us
  target: {role: fuxi.jobmaster, machine: r0/m0}
- kind: process-kill
  at: 1332613us
  restart_after: 5000us
  target: {role: fuxi.tubo, machine: r0/m1}
- kind: process-kill
  at: 6438193us
  restart_after: 5000us
  target: {leader: fuxi.master}
- kind: machine-slow
  at: 4027611us
  duration: 82925us
  factor: 18.9
  target: {machine: r3/m0}
- kind: machine-slow
  at: 2054210us
  duration: 447213us
  factor: 11.8
  target: {machine: r1/m0}
- kind: machine-slow
  at: 6337011us
  duration: 18542us
  factor: 5.1
  target: {machine: r0/m1}
- {kind: network-partition, at: 2355898us, duration: 1446813us, direction: both, split: one}
- kind: network-partition
  at: 1672521us
  duration: 1046635us
  direction: in
  among: nuwa.server
  split: majority
  target: {leader: nuwa.server}
- kind: network-partition
  at: 8128236us
  duration: 890198us
  direction: in
  among: nuwa.server
  split: majority
  target: {leader: nuwa.server}
- kind: network-corrupt
  at: 8576260us
  duration: 316227us
  share: 0.036
  target: {machine: r1/m1}
- kind: process-restart-storm
  at: 10766476us
  duration: 276079us
  interval: 135491us
  target: {role: fuxi.tubo, machine: r1/m1}
- kind: process-restart-storm
  at: 4550369us
  duration: 829509us
  interval: 150685us
  target: {role: fuxi.tubo, machine: r2/m1}
- kind: disk-bitrot
  at: 4979259us
  target: {machine: r2/m1, mode: one}
