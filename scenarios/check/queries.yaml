# yaml-language-server: $schema=../feitian.schema.json
name: check-queries
question: Does a query of ODPS return the correct result, whatever fails while it runs?
description: >-
  For `feitian check`: two small tables in several files, on the cell of `check/fuxi.yaml` with Pangu. Clients join, group and sort
  them, write results into other tables, read those, and drop and re-create one. A project runs two queries at a time. The reference is one engine that
  has all rows.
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
  client:
    call_deadline: 300ms
    data_deadline: 500ms
    deadline: 5s
    avoid: 400ms
    backoff: 20ms
    backoff_max: 200ms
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
  projects: {default: {queries: 2, storage: 200kB}}
  tables:
    - {name: sales, file: ../services/sales.csv, partitioned_by: [day], files: 2}
    - {name: shops, file: ../services/shops.csv}
    - {name: totals, file: ../services/shops.csv, columns: 'shop BIGINT, city STRING'}
    - {name: regions, file: ../services/shops.csv, partitioned_by: [region]}

load:
  - kind: odps-queries
    name: queries
    clients: 3
    start: 1s
    stop: 13s
    order: random
    queries:
      join: >-
        SELECT c.region, count(*) AS sales, sum(s.quantity) AS items FROM sales s JOIN shops c ON s.shop = c.shop
        WHERE s.day > '2024-03-02' GROUP BY c.region ORDER BY c.region
      without: SELECT s.sale, c.city FROM sales s LEFT JOIN shops c ON s.shop = c.shop WHERE s.sale % 50 = 47
      items: SELECT item, avg(amount) AS mean, max(quantity) AS most FROM sales GROUP BY item HAVING count(*) > 50
      overwrite: INSERT OVERWRITE TABLE totals SELECT shop, item FROM sales WHERE quantity > 7
      append: INSERT INTO TABLE totals SELECT shop, city FROM shops WHERE region = 'east'
      totals: SELECT city, count(*) AS rows_there, min(shop) AS first FROM totals GROUP BY city
      partition: INSERT OVERWRITE TABLE regions PARTITION (region = 'east') SELECT shop, city FROM shops WHERE shop > 5
      dynamic: INSERT INTO TABLE regions PARTITION (region) SELECT shop, city, region FROM shops WHERE shop < 4
      written: >-
        SELECT region AS place, count(*) AS rows_there, sum(shop) AS shops FROM regions GROUP BY region
        UNION ALL SELECT 'totals', count(*), sum(shop) FROM totals
  - kind: odps-queries
    name: scratch
    clients: 2
    start: 1s
    stop: 13s
    think: 600ms
    order: random
    queries:
      create: CREATE TABLE IF NOT EXISTS scratch AS SELECT shop, city FROM shops
      other: CREATE TABLE scratch AS SELECT shop, city FROM shops WHERE shop < 3
      add: INSERT INTO TABLE scratch SELECT shop, city FROM shops WHERE shop = 8
      read: SELECT shop, city FROM scratch
      count: SELECT count(*) AS rows_there, sum(shop) AS shops FROM scratch
      drop: DROP TABLE IF EXISTS scratch
  - {kind: invalid-requests, name: wrong, service: odps, requests: 4, think: 1500ms}
  # After the faults, read back what was acknowledged.
  - kind: odps-queries
    name: after
    clients: 1
    start: 24s
    limit: 4
    queries:
      create: CREATE TABLE IF NOT EXISTS scratch AS SELECT shop, city FROM shops
      scratch: SELECT shop, city FROM scratch
      totals: SELECT shop, city FROM totals
      regions: SELECT shop, city, region FROM regions

check:
  seeds: 10
  profile: swarm
  faults_until: 14s
  converge: 10s
  budget: {servers_down: 1, disks_lost: 0, disk_loss_probability: 0.25}
