name: proxy-vs-direct
question: How many connections does a machine keep, with one proxy each and without, from 10 to 1,000 
  machines?
description: Four processes on each machine call 20 processes on other machines, drawn once. With proxies the 
  processes of a machine share one connection to each other machine. Above 50 machines the connections are 
  counted from the same draws and nothing is sent.
seed: 42
runs: 1
duration: 2s
warmup: 0s
warmup_rule: given
sample_every: 1s
cluster:
  racks: 1
  machines_per_rack: 10
  machine:
    cores: 8
    memory: 96GiB
    disks: 1
    disk: hdd-2tb
    nic: 10Gbit/s
    power:
      watts: ibm-x3550-m3
      off_watts: 0.0
  network:
    latency:
      nic: 5us
      rack: 10us
      local: 2us
      jitter: 2us
    rate_delay: 0s
    stall_timeout: 6s
    switch_watts:
    - 184.0
    - 195.0
    kind: tree
    oversubscription: 1.0
  sharing:
    classes: true
    online: 8.0
    normal: 4.0
    background: 1.0
    disk_quantum: 1280KiB
    nic_quantum: 64KiB
  power:
    racks_per_domain: 1
  costs:
    machine_usd: 6000.0
    life_years: 5.0
    kwh_usd: 0.08
    power_usage_effectiveness: 1.5
  clients:
    machines: 1
kuafu:
  proxies: true
  cpu_per_message: 20us
  send_cpu: 5us
  socket: 5us
  window: 4MiB
  inbox: 16MiB
  quantum: 4KiB
  bulk_above: 256KiB
  max_message_size: 64MiB
  idle: 5m
  guard_inline: 5us
  retransmit: 200ms
  retry:
    attempts: 4
    backoff: 100ms
    backoff_multiplier: 2.0
    backoff_max: 1s
    jitter: full
    retry_reserve: 10
  keepalive: 6s
zhongkui:
  servers: 3
  session: 6s
  lifetime: 7d
  renew_before: 1d
  overlap: 14d
  skew: 5s
  verify_cpu: 120us
  sign_cpu: 38us
  check_cpu: 1us
components: {}
load:
- name: chatter
  start: 0s
  stages: []
  crowds: []
  kind: rpc
  callers:
    per_machine: 4
  servers:
    per_machine: 4
  fanout: 20
  outstanding: 20
  think:
    kind: exponential
    mean: 500ms
  request_size: 256B
  reply_size: 256B
  deadline: 10s
  idempotent: true
  measured: true
  counted_above: 50
faults: []
operations: []
expect: []
show:
- kuafu.machine_connections_max_count
- kuafu.connections_max_count
expected_failures: []
expected_warnings: []
sweep:
  cluster.racks:
  - 1
  - 3
  - 10
  - 30
  - 100
  kuafu.proxies:
  - true
  - false
variants: {}
conditions: {}
variant_names: {}
baseline: false
calibrated: []
