# yaml-language-server: $schema=../feitian.schema.json
name: zookeeper-throughput
question: Do reads grow and writes fall with the number of servers as they did in ZooKeeper, and how fast do few clients create files?
description: >-
  Hunt, Konar, Junqueira, Reed, "ZooKeeper: wait-free coordination for internet-scale systems", ATC 2010, tables 1 and 2:
  50 servers with 1 Gbit/s and a dedicated disk for the log, 250 clients with at least 100 requests of 1 KB in flight each.
  What a request costs is fitted to three servers: a read to their reads, the leader's work to their writes, the sync of the
  log to one creating worker. More servers and more workers follow. Of 1 Gbit/s, TCP over Ethernet carries 941 Mbit/s.
  In table 2 a worker creates a file, waits, deletes it asynchronously and creates the next. The paper counts the creates;
  the metric counts both, so the published rates are doubled. One of its twelve cells is fitted, chosen before the runs.
seed: 42
duration: 1s
warmup: 500ms
sample_every: 1s

cluster:
  racks: 15
  machines_per_rack: 2
  machine: {cores: 1, memory: 4GiB, disks: 2, disk: {capacity: 80GB, seek: 0s, sync_latency: 500us, cache: 64MiB}, nic: 941Mbit/s}
  clients: {machines: 35, nic: 1Gbit/s, uplink: 40Gbit/s}

# Batches go as messages: bulk flows would not share the NICs with them.
# ZooKeeper served all connections of its clients by one thread until version 3.5.
kuafu: {threads: 1, cpu_per_message: 8us, send_cpu: 3us, bulk_above: 2MiB}

nuwa:
  servers: 3
  read_cpu: 33us
  write_cpu: 5us
  log: {propose_cpu: 36us, send_cpu: 5us, accept_cpu: 10us, window: 4}

load:
  - {kind: nuwa, name: clients, ratios: {get: 1}, clients: 250, outstanding: 20, files: 1000, value_size: 1KiB}

calibrated: [nuwa.read_cpu, nuwa.log.propose_cpu, cluster.machine.disk.sync_latency]

validation:
  source: Hunt et al., "ZooKeeper", USENIX ATC 2010, section 5
  quick: false
  quantities:
    - {quantity: reads with 3 servers, class: calibrated, metric: nuwa.reads_per_s, published: 87000, tolerance: 5%, source: "ATC 2010, table 1"}
    - {quantity: reads with 5 servers, class: prediction, metric: nuwa.reads_per_s, given: {nuwa.servers: 5}, published: 165000, tolerance: 20%, source: "ATC 2010, table 1"}
    - {quantity: reads with 7 servers, class: prediction, metric: nuwa.reads_per_s, given: {nuwa.servers: 7}, published: 257000, tolerance: 20%, source: "ATC 2010, table 1"}
    - {quantity: reads with 9 servers, class: prediction, metric: nuwa.reads_per_s, given: {nuwa.servers: 9}, published: 296000, tolerance: 20%, source: "ATC 2010, table 1"}
    - {quantity: reads with 13 servers, class: prediction, metric: nuwa.reads_per_s, given: {nuwa.servers: 13}, published: 460000, tolerance: 20%, source: "ATC 2010, table 1"}
    - {quantity: writes with 3 servers, class: calibrated, metric: nuwa.writes_per_s, given: {"load[0].ratios": {get: 0, put: 1}}, published: 21000, tolerance: 5%, source: "ATC 2010, table 1"}
    - {quantity: writes with 5 servers, class: prediction, metric: nuwa.writes_per_s, given: {nuwa.servers: 5, "load[0].ratios": {get: 0, put: 1}}, published: 18000, tolerance: 20%, source: "ATC 2010, table 1"}
    - {quantity: writes with 7 servers, class: prediction, metric: nuwa.writes_per_s, given: {nuwa.servers: 7, "load[0].ratios": {get: 0, put: 1}}, published: 14000, tolerance: 20%, source: "ATC 2010, table 1"}
    - {quantity: writes with 9 servers, class: prediction, metric: nuwa.writes_per_s, given: {nuwa.servers: 9, "load[0].ratios": {get: 0, put: 1}}, published: 12000, tolerance: 20%, source: "ATC 2010, table 1"}
    - {quantity: writes with 13 servers, class: prediction, metric: nuwa.writes_per_s, given: {nuwa.servers: 13, "load[0].ratios": {get: 0, put: 1}}, published: 8000, tolerance: 20%, source: "ATC 2010, table 1"}
    - quantity: creates and deletes of 1 worker with 3 servers
      class: calibrated
      metric: nuwa.writes_per_s
      given: {nuwa.servers: 3, "load[0]": {_replace: true, kind: nuwa, ratios: {create: 1}, delete_created: true, clients: 1}}
      published: 1552
      tolerance: 10%
      source: ATC 2010, table 2, twice 776 creates
    - quantity: creates and deletes of 10 workers with 3 servers
      class: prediction
      metric: nuwa.writes_per_s
      given: {nuwa.servers: 3, "load[0]": {_replace: true, kind: nuwa, ratios: {create: 1}, delete_created: true, clients: 10}}
      published: 4148
      tolerance: 25%
      source: ATC 2010, table 2, twice 2,074 creates
      known_gap:
        simulated: 11766
        reason: &few-workers >-
          with 10 to 20 workers, group commit brings the model to over half of its saturated rate of table 1, while
          ZooKeeper reached a fifth to a third; the paper does not say why, and a fixed cost of each round is the likely
          cause
    - quantity: creates and deletes of 20 workers with 3 servers
      class: prediction
      metric: nuwa.writes_per_s
      given: {nuwa.servers: 3, "load[0]": {_replace: true, kind: nuwa, ratios: {create: 1}, delete_created: true, clients: 20}}
      published: 5480
      tolerance: 25%
      source: ATC 2010, table 2, twice 2,740 creates
      known_gap: {simulated: 20392, reason: *few-workers}
    - quantity: creates and deletes of 1 worker with 5 servers
      class: prediction
      metric: nuwa.writes_per_s
      given: {nuwa.servers: 5, "load[0]": {_replace: true, kind: nuwa, ratios: {create: 1}, delete_created: true, clients: 1}}
      published: 1496
      tolerance: 25%
      source: ATC 2010, table 2, twice 748 creates
    - quantity: creates and deletes of 10 workers with 5 servers
      class: prediction
      metric: nuwa.writes_per_s
      given: {nuwa.servers: 5, "load[0]": {_replace: true, kind: nuwa, ratios: {create: 1}, delete_created: true, clients: 10}}
      published: 3664
      tolerance: 25%
      source: ATC 2010, table 2, twice 1,832 creates
      known_gap: {simulated: 12358, reason: *few-workers}
    - quantity: creates and deletes of 20 workers with 5 servers
      class: prediction
      metric: nuwa.writes_per_s
      given: {nuwa.servers: 5, "load[0]": {_replace: true, kind: nuwa, ratios: {create: 1}, delete_created: true, clients: 20}}
      published: 4672
      tolerance: 25%
      source: ATC 2010, table 2, twice 2,336 creates
      known_gap: {simulated: 12862, reason: *few-workers}
    - quantity: creates and deletes of 1 worker with 7 servers
      class: prediction
      metric: nuwa.writes_per_s
      given: {nuwa.servers: 7, "load[0]": {_replace: true, kind: nuwa, ratios: {create: 1}, delete_created: true, clients: 1}}
      published: 1516
      tolerance: 25%
      source: ATC 2010, table 2, twice 758 creates
    - quantity: creates and deletes of 10 workers with 7 servers
      class: prediction
      metric: nuwa.writes_per_s
      given: {nuwa.servers: 7, "load[0]": {_replace: true, kind: nuwa, ratios: {create: 1}, delete_created: true, clients: 10}}
      published: 3144
      tolerance: 25%
      source: ATC 2010, table 2, twice 1,572 creates
      known_gap: {simulated: 10922, reason: *few-workers}
    - quantity: creates and deletes of 20 workers with 7 servers
      class: prediction
      metric: nuwa.writes_per_s
      given: {nuwa.servers: 7, "load[0]": {_replace: true, kind: nuwa, ratios: {create: 1}, delete_created: true, clients: 20}}
      published: 3868
      tolerance: 25%
      source: ATC 2010, table 2, twice 1,934 creates
      known_gap: {simulated: 14746, reason: *few-workers}
    - quantity: creates and deletes of 1 worker with 9 servers
      class: prediction
      metric: nuwa.writes_per_s
      given: {nuwa.servers: 9, "load[0]": {_replace: true, kind: nuwa, ratios: {create: 1}, delete_created: true, clients: 1}}
      published: 1422
      tolerance: 25%
      source: ATC 2010, table 2, twice 711 creates
    - quantity: creates and deletes of 10 workers with 9 servers
      class: prediction
      metric: nuwa.writes_per_s
      given: {nuwa.servers: 9, "load[0]": {_replace: true, kind: nuwa, ratios: {create: 1}, delete_created: true, clients: 10}}
      published: 3080
      tolerance: 25%
      source: ATC 2010, table 2, twice 1,540 creates
      # The workers run in lockstep: a sync of 490 to 510 us gives 9,400 to 11,500, in no order.
      known_gap: {simulated: 11180, reason: *few-workers}
    - quantity: creates and deletes of 20 workers with 9 servers
      class: prediction
      metric: nuwa.writes_per_s
      given: {nuwa.servers: 9, "load[0]": {_replace: true, kind: nuwa, ratios: {create: 1}, delete_created: true, clients: 20}}
      published: 3780
      tolerance: 25%
      source: ATC 2010, table 2, twice 1,890 creates
      known_gap: {simulated: 12834, reason: *few-workers}
    - quantity: pause of writes when the leader is killed
      # The default election timeout was derived from this number.
      # One run is one draw of the random election timeouts. The paper reports its usual observation, not a worst case,
      # so the mean of 20 runs is compared. The pause is a stricter measure than the paper's: it adds the reconnection.
      # An election takes 120 ms plus the lowest of four draws from 60 ms. The clients find no leader, and retry after
      # 100 ms and after 200 ms. Unless a client reaches a server between the election and that second retry, the pause
      # is 204 ms. About half of the runs have that pause, although each election takes less than 200 ms.
      class: calibrated
      metric: nuwa.write_pause_s
      given:
        "load[0]": {_replace: true, kind: nuwa, name: clients, ratios: {put: 1}, arrival: {kind: poisson, rate: 2000/s}, sessions: 50}
        faults: [{kind: process-kill, at: 600ms, target: {leader: nuwa.server}}]
        nuwa.servers: 5
        runs: 20
      published: 200ms
      tolerance: {bound: lower}
      source: "ATC 2010, section 5.1: ZooKeeper takes less than 200 ms to elect a new leader"
