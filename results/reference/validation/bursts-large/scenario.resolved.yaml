name: bursts-large
question: Does a burst of failures among 5,000 or 10,000 servers take what the closed forms and the paper on 
  copysets say?
description: 'As the validation bursts, on tables of up to 33 million chunks: it takes some minutes.'
seed: 42
runs: 1
duration: 2h
warmup: 0s
warmup_rule: given
cluster:
  racks: 25
  machines_per_rack: 40
  machine:
    cores: 24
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
    disk_piece: 1280KiB
    card_piece: 64KiB
  power:
    racks_per_domain: 1
  costs:
    machine_usd: 6000.0
    raw_tb_usd: 18.0
    life_years: 5.0
    kwh_usd: 0.08
    power_usage_effectiveness: 1.5
    moved_tb_usd: 0.0
kuafu:
  proxies: true
  cpu_per_message: 20us
  send_cpu: 5us
  socket: 5us
  window: 4MiB
  inbox: 16MiB
  quantum: 4KiB
  bulk_above: 256KiB
  largest: 64MiB
  idle: 5m
  guard_inline: 5us
  retransmit: 200ms
  retry:
    attempts: 4
    first: 100ms
    growth: 2.0
    longest: 1s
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
pangu:
  model: batched
  masters: 3
  log:
    heartbeat: 30ms
    election_timeout: 120ms
    election_spread: 60ms
    self_elect: false
    lease: 120ms
    clock_error: 5ms
    retry: 300ms
    batch_commands: 256
    batch_bytes: 1MiB
    window: 4
    announce_after: 1s
    catch_up_bytes: 4MiB
    snapshot_every: 10000
    elide: true
    propose_cpu: 10us
    send_cpu: 1us
    accept_cpu: 5us
    replay_cpu: 10us
  election:
    session: 4s
    retry: 1s
    give_up: 5s
  replicas: 3
  coding:
    delay: 5m
    per_cluster: 32
    rate: 800Mbit/s
  chunk_size: 1MiB
  placement: random
  lease: 1m
  writer_lease: 2m
  reclaim_after: 0s
  heartbeat:
    every: 3s
    timeout: 15m
    scan: 1s
    elide: true
  report_every: 1h
  repair:
    order: priority
    per_server: 2
    per_cluster_share: 0.4
    rate: 400Mbit/s
    dispatch_cost: 1900ms
    delay: 0s
    source: least-busy
    target: policy
    spread: even
    weight: 1.0
    retry_after: 30s
    bundle: none
  rebalance: none
  drain:
    bandwidth: 800Mbit/s
    per_server: 2
    per_cluster: 1000
    retry_after: 30s
    linger: 1m
  dataset:
    bytes: 100GiB
    file_size: 1GiB
  log_file:
    acknowledged_by: all
    slow_after: 300ms
  block_file:
    slow_after: 1s
    unflushed: 16MiB
  request:
    read_cost: 0s
    write_cost: 0s
  client:
    call_deadline: 10s
    data_deadline: 1m
    operation_deadline: 10m
    avoid: 1m
    remember_locations: 1m
    backoff: 100ms
    backoff_max: 10s
  snapshot_bytes_per_chunk: 64B
load: []
faults:
- at: 1h
  together: false
  age: 0s
  start: 0s
  jitter: 0s
  target:
    role: pangu.chunkserver
    mode: percent
    value: 1.0
  kind: machine-loss
operations: []
durability:
  method: auto
  cycles: 100000
  precision: 0.01
  repair:
    time: 1h
    order: parallel
expect: []
sweep: {}
twin: false
validation:
  source: Closed forms; Cidon et al., "Copysets", USENIX ATC 2013
  quantities:
  - quantity: random R3 expected lost chunks (N=5000, F=50, M=16666666)
    estimate:
      figure: lost-groups
      method: counting
    published: '15.68941176'
    given:
      cluster.racks: 125
      pangu.dataset.bytes: 16666666MiB
    tolerance:
      standard_errors: 3.0
    source: M*C(F,3)/C(N,3)
    calibrated: false
  - quantity: random R3 distinct copysets used (N=5000, M=16666666)
    estimate:
      figure: copysets
      method: layout
    published: '16659997.11'
    given:
      cluster.racks: 125
      pangu.dataset.bytes: 16666666MiB
    tolerance:
      absolute: '245'
    source: K(1-(1-1/K)^M), K=C(N,3)
    calibrated: false
  - quantity: random R3 expected colliding chunk pairs (N=5000, M=16666666)
    estimate:
      figure: colliding-pairs
      method: layout
    published: '6670.667600'
    given:
      cluster.racks: 125
      pangu.dataset.bytes: 16666666MiB
    tolerance:
      absolute: '245'
    source: 'birthday: M(M-1)/(2K)'
    calibrated: false
  - quantity: copyset R3 number of copysets (N=5000, S=2, P=1)
    estimate:
      figure: copysets
      method: layout
    published: '1666.000000'
    given:
      cluster.racks: 125
      pangu.dataset.bytes: 1000000MiB
      pangu.placement: '{kind: copyset, scatter_width: 2}'
    tolerance:
      absolute: '0'
    source: P*floor(N/3), P=S/2
    calibrated: false
  - quantity: copyset R3 P loss approx (N=5000, F=50, S=2)
    estimate:
      figure: any-loss
      method: counting
    published: '0.001567085239'
    given:
      cluster.racks: 125
      pangu.dataset.bytes: 1000000MiB
      pangu.placement: '{kind: copyset, scatter_width: 2}'
    tolerance:
      standard_errors: 3.0
    source: 1-(1-C(F,3)/C(N,3))^(#copysets)
    calibrated: false
  - quantity: copyset R3 chunks lost per incident (N=5000, S=2)
    estimate:
      figure: groups-per-incident
      method: counting
    published: '600.7106189'
    given:
      cluster.racks: 125
      pangu.dataset.bytes: 1000000MiB
      pangu.placement: '{kind: copyset, scatter_width: 2}'
    tolerance:
      standard_errors: 3.0
    source: M/#copysets = 600.24 for each lost copyset, times the 1.0008 copysets of an incident; scaled to 
      1,000,000 chunks
    calibrated: false
  - quantity: facebook window random copysets upper (N=5000, S=2)
    estimate:
      figure: copysets
      method: layout
    published: '15000.00000'
    given:
      cluster.racks: 125
      pangu.dataset.bytes: 375000MiB
      pangu.placement: '{kind: node-group, machine_window: 3}'
    tolerance:
      absolute: '0'
    source: 'N*C(S+1,2) (paper: 275,000 at N=5000,S=10)'
    calibrated: false
  - quantity: copyset R3 number of copysets (N=5000, S=10, P=5)
    estimate:
      figure: copysets
      method: layout
    published: '8330.000000'
    given:
      cluster.racks: 125
      pangu.dataset.bytes: 1000000MiB
      pangu.placement: '{kind: copyset, scatter_width: 10}'
    tolerance:
      absolute: '5'
    source: P*floor(N/3), P=S/2
    calibrated: false
  - quantity: copyset R3 expected lost chunks (N=5000, F=50, S=10)
    estimate:
      figure: lost-groups
      method: counting
    published: '0.9413647433'
    given:
      cluster.racks: 125
      pangu.dataset.bytes: 1000000MiB
      pangu.placement: '{kind: copyset, scatter_width: 10}'
    tolerance:
      standard_errors: 3.0
    source: M*C(F,3)/C(N,3) (same mean as random!); scaled to 1,000,000 chunks
    calibrated: false
  - quantity: facebook window random copysets upper (N=5000, S=10)
    estimate:
      figure: copysets
      method: layout
    published: '275000.0000'
    given:
      cluster.racks: 125
      pangu.dataset.bytes: 6875000MiB
      pangu.placement: '{kind: node-group, machine_window: 11}'
    tolerance:
      absolute: '0'
    source: 'N*C(S+1,2) (paper: 275,000 at N=5000,S=10)'
    calibrated: false
  - quantity: copyset R3 number of copysets (N=5000, S=20, P=10)
    estimate:
      figure: copysets
      method: layout
    published: '16660.00000'
    given:
      cluster.racks: 125
      pangu.dataset.bytes: 1000000MiB
      pangu.placement: '{kind: copyset, scatter_width: 20}'
    tolerance:
      absolute: '10'
    source: P*floor(N/3), P=S/2
    calibrated: false
  - quantity: copyset R3 P loss approx (N=5000, F=50, S=20)
    estimate:
      figure: any-loss
      method: counting
    published: '0.01556080390'
    given:
      cluster.racks: 125
      pangu.dataset.bytes: 1000000MiB
      pangu.placement: '{kind: copyset, scatter_width: 20}'
    tolerance:
      standard_errors: 3.0
    source: 1-(1-C(F,3)/C(N,3))^(#copysets)
    calibrated: false
  - quantity: facebook window random copysets upper (N=5000, S=20)
    estimate:
      figure: copysets
      method: layout
    published: '1050000.000'
    given:
      cluster.racks: 125
      pangu.dataset.bytes: 16666666MiB
      pangu.placement: '{kind: node-group, machine_window: 21}'
    tolerance:
      bound: lower
    source: 'N*C(S+1,2) (paper: 275,000 at N=5000,S=10)'
    calibrated: false
  - quantity: facebook window random P loss approx (N=5000, F=50, S=20)
    estimate:
      figure: any-loss
      method: counting
    published: '0.6278407578'
    given:
      cluster.racks: 125
      pangu.dataset.bytes: 16666666MiB
      pangu.placement: '{kind: node-group, machine_window: 21}'
    tolerance:
      bound: lower
    source: '1-(1-q)^(N*C(S+1,2)); an upper bound: neighbouring sets fail together, and not all hold a chunk'
    calibrated: false
  - quantity: copyset R3 number of copysets (N=5000, S=50, P=25)
    estimate:
      figure: copysets
      method: layout
    published: '41650.00000'
    given:
      cluster.racks: 125
      pangu.dataset.bytes: 1000000MiB
      pangu.placement: '{kind: copyset, scatter_width: 50}'
    tolerance:
      absolute: '25'
    source: P*floor(N/3), P=S/2
    calibrated: false
  - quantity: copyset R3 number of copysets (N=5000, S=100, P=50)
    estimate:
      figure: copysets
      method: layout
    published: '83300.00000'
    given:
      cluster.racks: 125
      pangu.dataset.bytes: 1249500MiB
      pangu.placement: '{kind: copyset, scatter_width: 100}'
    tolerance:
      absolute: '50'
    source: P*floor(N/3), P=S/2
    calibrated: false
  - quantity: copyset R3 P loss exact (N=5000, F=50, S=100)
    estimate:
      figure: any-loss
      method: counting
    published: '0.07542975006'
    given:
      cluster.racks: 125
      pangu.dataset.bytes: 1249500MiB
      pangu.placement: '{kind: copyset, scatter_width: 100}'
    tolerance:
      standard_errors: 3.0
    source: 1-p0^P, p0=sum_j(-1)^j C(G,j)C(N-3j,F-3j)/C(N,F)
    calibrated: false
  - quantity: copyset R3 P loss approx (N=5000, F=50, S=100)
    estimate:
      figure: any-loss
      method: counting
    published: '0.07542001979'
    given:
      cluster.racks: 125
      pangu.dataset.bytes: 1249500MiB
      pangu.placement: '{kind: copyset, scatter_width: 100}'
    tolerance:
      standard_errors: 3.0
    source: 1-(1-C(F,3)/C(N,3))^(#copysets)
    calibrated: false
  - quantity: facebook window random copysets upper (N=5000, S=100)
    estimate:
      figure: copysets
      method: layout
    published: '25250000.00'
    given:
      cluster.racks: 125
      pangu.dataset.bytes: 16666666MiB
      pangu.placement: '{kind: node-group, machine_window: 101}'
    tolerance:
      bound: lower
    source: 'N*C(S+1,2) (paper: 275,000 at N=5000,S=10)'
    calibrated: false
  - quantity: copyset R3 number of copysets (N=5000, S=200, P=100)
    estimate:
      figure: copysets
      method: layout
    published: '166600.0000'
    given:
      cluster.racks: 125
      pangu.dataset.bytes: 2499000MiB
      pangu.placement: '{kind: copyset, scatter_width: 200}'
    tolerance:
      absolute: '100'
    source: P*floor(N/3), P=S/2
    calibrated: false
  - quantity: copyset R3 P loss exact (N=5000, F=50, S=200)
    estimate:
      figure: any-loss
      method: counting
    published: '0.1451698529'
    given:
      cluster.racks: 125
      pangu.dataset.bytes: 2499000MiB
      pangu.placement: '{kind: copyset, scatter_width: 200}'
    tolerance:
      standard_errors: 3.0
    source: 1-p0^P, p0=sum_j(-1)^j C(G,j)C(N-3j,F-3j)/C(N,F)
    calibrated: false
  - quantity: copyset R3 chunks lost per incident (N=5000, S=200)
    estimate:
      figure: groups-per-incident
      method: counting
    published: '16.20696070'
    given:
      cluster.racks: 125
      pangu.dataset.bytes: 2499000MiB
      pangu.placement: '{kind: copyset, scatter_width: 200}'
    tolerance:
      standard_errors: 3.0
    source: M/#copysets = 15 for each lost copyset, times the 1.0805 copysets of an incident; scaled to 
      2,499,000 chunks
    calibrated: false
  - quantity: facebook window random copysets upper (N=5000, S=200)
    estimate:
      figure: copysets
      method: layout
    published: '100500000.0'
    given:
      cluster.racks: 125
      pangu.dataset.bytes: 16666666MiB
      pangu.placement: '{kind: node-group, machine_window: 201}'
    tolerance:
      bound: lower
    source: 'N*C(S+1,2) (paper: 275,000 at N=5000,S=10)'
    calibrated: false
  - quantity: copyset R3 P loss exact (N=5000, F=50, S=500)
    estimate:
      figure: any-loss
      method: counting
    published: '0.3243845464'
    given:
      cluster.racks: 125
      pangu.dataset.bytes: 6247500MiB
      pangu.placement: '{kind: copyset, scatter_width: 500}'
    tolerance:
      standard_errors: 3.0
    source: 1-p0^P, p0=sum_j(-1)^j C(G,j)C(N-3j,F-3j)/C(N,F)
    calibrated: false
  - quantity: copyset R3 P loss approx (N=5000, F=50, S=500)
    estimate:
      figure: any-loss
      method: counting
    published: '0.3243489944'
    given:
      cluster.racks: 125
      pangu.dataset.bytes: 6247500MiB
      pangu.placement: '{kind: copyset, scatter_width: 500}'
    tolerance:
      standard_errors: 3.0
    source: 1-(1-C(F,3)/C(N,3))^(#copysets)
    calibrated: false
  - quantity: copyset R3 expected lost chunks (N=5000, F=50, S=500)
    estimate:
      figure: lost-groups
      method: counting
    published: '5.881176233'
    given:
      cluster.racks: 125
      pangu.dataset.bytes: 6247500MiB
      pangu.placement: '{kind: copyset, scatter_width: 500}'
    tolerance:
      standard_errors: 3.0
    source: M*C(F,3)/C(N,3) (same mean as random!); scaled to 6,247,500 chunks
    calibrated: false
  - quantity: facebook window random copysets upper (N=5000, S=500)
    estimate:
      figure: copysets
      method: layout
    published: '626250000.0'
    given:
      cluster.racks: 125
      pangu.dataset.bytes: 16666666MiB
      pangu.placement: '{kind: node-group, machine_window: 501}'
    tolerance:
      bound: lower
    source: 'N*C(S+1,2) (paper: 275,000 at N=5000,S=10)'
    calibrated: false
  - quantity: facebook window random P loss approx (N=5000, F=50, S=500)
    estimate:
      figure: any-loss
      method: counting
    published: '1.000000000'
    given:
      cluster.racks: 125
      pangu.dataset.bytes: 16666666MiB
      pangu.placement: '{kind: node-group, machine_window: 501}'
    tolerance:
      standard_errors: 3.0
    source: '1-(1-q)^(N*C(S+1,2)); an upper bound: neighbouring sets fail together, and not all hold a chunk'
    calibrated: false
  - quantity: random R3 P loss (N=10000, F=100, chunks_per_node=10000, M=33333333)
    estimate:
      figure: any-loss
      method: counting
    published: '1.000000000'
    given:
      cluster.racks: 250
      pangu.dataset.bytes: 33333333MiB
    tolerance:
      standard_errors: 3.0
    source: 1-(1-C(F,3)/C(N,3))^M
    calibrated: false
  - quantity: random R3 expected colliding chunk pairs (N=10000, M=33333333)
    estimate:
      figure: colliding-pairs
      method: layout
    published: '3334.333400'
    given:
      cluster.racks: 250
      pangu.dataset.bytes: 33333333MiB
    tolerance:
      absolute: '173'
    source: 'birthday: M(M-1)/(2K)'
    calibrated: false
  - quantity: rack distinct R3 expected lost chunks (N=10000, F=100, racks=250)
    estimate:
      figure: lost-groups
      method: counting
    published: '3.234970103'
    given:
      cluster.racks: 250
      pangu.dataset.bytes: 3333333MiB
      pangu.placement: rack-spread
    tolerance:
      standard_errors: 3.0
    source: M*C(F,3)*pd/Kr = same as random (rack rule does not help a uniform 1% burst); scaled to 3,333,333 
      chunks
    calibrated: false
  - quantity: copyset R3 number of copysets (N=10000, S=2, P=1)
    estimate:
      figure: copysets
      method: layout
    published: '3333.000000'
    given:
      cluster.racks: 250
      pangu.dataset.bytes: 1000000MiB
      pangu.placement: '{kind: copyset, scatter_width: 2}'
    tolerance:
      absolute: '0'
    source: P*floor(N/3), P=S/2
    calibrated: false
  - quantity: copyset R3 expected lost chunks (N=10000, F=100, S=2)
    estimate:
      figure: lost-groups
      method: counting
    published: '0.9704911279'
    given:
      cluster.racks: 250
      pangu.dataset.bytes: 1000000MiB
      pangu.placement: '{kind: copyset, scatter_width: 2}'
    tolerance:
      standard_errors: 3.0
    source: M*C(F,3)/C(N,3) (same mean as random!); scaled to 1,000,000 chunks
    calibrated: false
  - quantity: facebook window random copysets upper (N=10000, S=2)
    estimate:
      figure: copysets
      method: layout
    published: '30000.00000'
    given:
      cluster.racks: 250
      pangu.dataset.bytes: 750000MiB
      pangu.placement: '{kind: node-group, machine_window: 3}'
    tolerance:
      absolute: '0'
    source: 'N*C(S+1,2) (paper: 275,000 at N=5000,S=10)'
    calibrated: false
  - quantity: facebook window random P loss approx (N=10000, F=100, S=2)
    estimate:
      figure: any-loss
      method: counting
    published: '0.02869499720'
    given:
      cluster.racks: 250
      pangu.dataset.bytes: 750000MiB
      pangu.placement: '{kind: node-group, machine_window: 3}'
    tolerance:
      bound: lower
    source: '1-(1-q)^(N*C(S+1,2)); an upper bound: neighbouring sets fail together, and not all hold a chunk'
    calibrated: false
  - quantity: copyset R3 number of copysets (N=10000, S=10, P=5)
    estimate:
      figure: copysets
      method: layout
    published: '16665.00000'
    given:
      cluster.racks: 250
      pangu.dataset.bytes: 1000000MiB
      pangu.placement: '{kind: copyset, scatter_width: 10}'
    tolerance:
      absolute: '5'
    source: P*floor(N/3), P=S/2
    calibrated: false
  - quantity: copyset R3 expected lost chunks (N=10000, F=100, S=10)
    estimate:
      figure: lost-groups
      method: counting
    published: '0.9704911279'
    given:
      cluster.racks: 250
      pangu.dataset.bytes: 1000000MiB
      pangu.placement: '{kind: copyset, scatter_width: 10}'
    tolerance:
      standard_errors: 3.0
    source: M*C(F,3)/C(N,3) (same mean as random!); scaled to 1,000,000 chunks
    calibrated: false
  - quantity: copyset R3 chunks lost per incident (N=10000, S=10)
    estimate:
      figure: groups-per-incident
      method: counting
    published: '60.49252504'
    given:
      cluster.racks: 250
      pangu.dataset.bytes: 1000000MiB
      pangu.placement: '{kind: copyset, scatter_width: 10}'
    tolerance:
      standard_errors: 3.0
    source: M/#copysets = 60.006 for each lost copyset, times the 1.0081 copysets of an incident; scaled to 
      1,000,000 chunks
    calibrated: false
  - quantity: facebook window random copysets upper (N=10000, S=10)
    estimate:
      figure: copysets
      method: layout
    published: '550000.0000'
    given:
      cluster.racks: 250
      pangu.dataset.bytes: 13750000MiB
      pangu.placement: '{kind: node-group, machine_window: 11}'
    tolerance:
      absolute: '0'
    source: 'N*C(S+1,2) (paper: 275,000 at N=5000,S=10)'
    calibrated: false
  - quantity: facebook window random P loss approx (N=10000, F=100, S=10)
    estimate:
      figure: any-loss
      method: counting
    published: '0.4136101159'
    given:
      cluster.racks: 250
      pangu.dataset.bytes: 13750000MiB
      pangu.placement: '{kind: node-group, machine_window: 11}'
    tolerance:
      bound: lower
    source: '1-(1-q)^(N*C(S+1,2)); an upper bound: neighbouring sets fail together, and not all hold a chunk'
    calibrated: false
  - quantity: copyset R3 number of copysets (N=10000, S=20, P=10)
    estimate:
      figure: copysets
      method: layout
    published: '33330.00000'
    given:
      cluster.racks: 250
      pangu.dataset.bytes: 1000000MiB
      pangu.placement: '{kind: copyset, scatter_width: 20}'
    tolerance:
      absolute: '10'
    source: P*floor(N/3), P=S/2
    calibrated: false
  - quantity: copyset R3 P loss exact (N=10000, F=100, S=20)
    estimate:
      figure: any-loss
      method: counting
    published: '0.03183335764'
    given:
      cluster.racks: 250
      pangu.dataset.bytes: 1000000MiB
      pangu.placement: '{kind: copyset, scatter_width: 20}'
    tolerance:
      standard_errors: 3.0
    source: 1-p0^P, p0=sum_j(-1)^j C(G,j)C(N-3j,F-3j)/C(N,F)
    calibrated: false
  - quantity: copyset R3 P loss approx (N=10000, F=100, S=20)
    estimate:
      figure: any-loss
      method: counting
    published: '0.03182893279'
    given:
      cluster.racks: 250
      pangu.dataset.bytes: 1000000MiB
      pangu.placement: '{kind: copyset, scatter_width: 20}'
    tolerance:
      standard_errors: 3.0
    source: 1-(1-C(F,3)/C(N,3))^(#copysets)
    calibrated: false
  - quantity: copyset R3 expected lost chunks (N=10000, F=100, S=20)
    estimate:
      figure: lost-groups
      method: counting
    published: '0.9704911279'
    given:
      cluster.racks: 250
      pangu.dataset.bytes: 1000000MiB
      pangu.placement: '{kind: copyset, scatter_width: 20}'
    tolerance:
      standard_errors: 3.0
    source: M*C(F,3)/C(N,3) (same mean as random!); scaled to 1,000,000 chunks
    calibrated: false
  - quantity: facebook window random copysets upper (N=10000, S=20)
    estimate:
      figure: copysets
      method: layout
    published: '2100000.000'
    given:
      cluster.racks: 250
      pangu.dataset.bytes: 33333333MiB
      pangu.placement: '{kind: node-group, machine_window: 21}'
    tolerance:
      bound: lower
    source: 'N*C(S+1,2) (paper: 275,000 at N=5000,S=10)'
    calibrated: false
  - quantity: facebook window random P loss approx (N=10000, F=100, S=20)
    estimate:
      figure: any-loss
      method: counting
    published: '0.8697151872'
    given:
      cluster.racks: 250
      pangu.dataset.bytes: 33333333MiB
      pangu.placement: '{kind: node-group, machine_window: 21}'
    tolerance:
      bound: lower
    source: '1-(1-q)^(N*C(S+1,2)); an upper bound: neighbouring sets fail together, and not all hold a chunk'
    calibrated: false
  - quantity: copyset R3 P loss exact (N=10000, F=100, S=50)
    estimate:
      figure: any-loss
      method: counting
    published: '0.07769346047'
    given:
      cluster.racks: 250
      pangu.dataset.bytes: 1249875MiB
      pangu.placement: '{kind: copyset, scatter_width: 50}'
    tolerance:
      standard_errors: 3.0
    source: 1-p0^P, p0=sum_j(-1)^j C(G,j)C(N-3j,F-3j)/C(N,F)
    calibrated: false
  - quantity: copyset R3 P loss approx (N=10000, F=100, S=50)
    estimate:
      figure: any-loss
      method: counting
    published: '0.07768292229'
    given:
      cluster.racks: 250
      pangu.dataset.bytes: 1249875MiB
      pangu.placement: '{kind: copyset, scatter_width: 50}'
    tolerance:
      standard_errors: 3.0
    source: 1-(1-C(F,3)/C(N,3))^(#copysets)
    calibrated: false
  - quantity: copyset R3 expected lost chunks (N=10000, F=100, S=50)
    estimate:
      figure: lost-groups
      method: counting
    published: '1.212992598'
    given:
      cluster.racks: 250
      pangu.dataset.bytes: 1249875MiB
      pangu.placement: '{kind: copyset, scatter_width: 50}'
    tolerance:
      standard_errors: 3.0
    source: M*C(F,3)/C(N,3) (same mean as random!); scaled to 1,249,875 chunks
    calibrated: false
  - quantity: copyset R3 chunks lost per incident (N=10000, S=50)
    estimate:
      figure: groups-per-incident
      method: counting
    published: '15.61466231'
    given:
      cluster.racks: 250
      pangu.dataset.bytes: 1249875MiB
      pangu.placement: '{kind: copyset, scatter_width: 50}'
    tolerance:
      standard_errors: 3.0
    source: M/#copysets = 15 for each lost copyset, times the 1.0410 copysets of an incident; scaled to 
      1,249,875 chunks
    calibrated: false
  - quantity: facebook window random copysets upper (N=10000, S=50)
    estimate:
      figure: copysets
      method: layout
    published: '12750000.00'
    given:
      cluster.racks: 250
      pangu.dataset.bytes: 33333333MiB
      pangu.placement: '{kind: node-group, machine_window: 51}'
    tolerance:
      bound: lower
    source: 'N*C(S+1,2) (paper: 275,000 at N=5000,S=10)'
    calibrated: false
  - quantity: facebook window random P loss approx (N=10000, F=100, S=50)
    estimate:
      figure: any-loss
      method: counting
    published: '0.9999957719'
    given:
      cluster.racks: 250
      pangu.dataset.bytes: 33333333MiB
      pangu.placement: '{kind: node-group, machine_window: 51}'
    tolerance:
      standard_errors: 3.0
    source: '1-(1-q)^(N*C(S+1,2)); an upper bound: neighbouring sets fail together, and not all hold a chunk'
    calibrated: false
  - quantity: copyset R3 number of copysets (N=10000, S=100, P=50)
    estimate:
      figure: copysets
      method: layout
    published: '166650.0000'
    given:
      cluster.racks: 250
      pangu.dataset.bytes: 2499750MiB
      pangu.placement: '{kind: copyset, scatter_width: 100}'
    tolerance:
      absolute: '50'
    source: P*floor(N/3), P=S/2
    calibrated: false
  - quantity: copyset R3 P loss exact (N=10000, F=100, S=100)
    estimate:
      figure: any-loss
      method: counting
    published: '0.1493506471'
    given:
      cluster.racks: 250
      pangu.dataset.bytes: 2499750MiB
      pangu.placement: '{kind: copyset, scatter_width: 100}'
    tolerance:
      standard_errors: 3.0
    source: 1-p0^P, p0=sum_j(-1)^j C(G,j)C(N-3j,F-3j)/C(N,F)
    calibrated: false
  - quantity: copyset R3 expected lost chunks (N=10000, F=100, S=100)
    estimate:
      figure: lost-groups
      method: counting
    published: '2.425985197'
    given:
      cluster.racks: 250
      pangu.dataset.bytes: 2499750MiB
      pangu.placement: '{kind: copyset, scatter_width: 100}'
    tolerance:
      standard_errors: 3.0
    source: M*C(F,3)/C(N,3) (same mean as random!); scaled to 2,499,750 chunks
    calibrated: false
  - quantity: copyset R3 chunks lost per incident (N=10000, S=100)
    estimate:
      figure: groups-per-incident
      method: counting
    published: '16.24566778'
    given:
      cluster.racks: 250
      pangu.dataset.bytes: 2499750MiB
      pangu.placement: '{kind: copyset, scatter_width: 100}'
    tolerance:
      standard_errors: 3.0
    source: M/#copysets = 15 for each lost copyset, times the 1.0830 copysets of an incident; scaled to 
      2,499,750 chunks
    calibrated: false
  - quantity: facebook window random copysets upper (N=10000, S=100)
    estimate:
      figure: copysets
      method: layout
    published: '50500000.00'
    given:
      cluster.racks: 250
      pangu.dataset.bytes: 33333333MiB
      pangu.placement: '{kind: node-group, machine_window: 101}'
    tolerance:
      bound: lower
    source: 'N*C(S+1,2) (paper: 275,000 at N=5000,S=10)'
    calibrated: false
  - quantity: facebook window random P loss approx (N=10000, F=100, S=100)
    estimate:
      figure: any-loss
      method: counting
    published: '1.000000000'
    given:
      cluster.racks: 250
      pangu.dataset.bytes: 33333333MiB
      pangu.placement: '{kind: node-group, machine_window: 101}'
    tolerance:
      standard_errors: 3.0
    source: '1-(1-q)^(N*C(S+1,2)); an upper bound: neighbouring sets fail together, and not all hold a chunk'
    calibrated: false
  - quantity: copyset R3 P loss exact (N=10000, F=100, S=200)
    estimate:
      figure: any-loss
      method: counting
    published: '0.2763956785'
    given:
      cluster.racks: 250
      pangu.dataset.bytes: 4999500MiB
      pangu.placement: '{kind: copyset, scatter_width: 200}'
    tolerance:
      standard_errors: 3.0
    source: 1-p0^P, p0=sum_j(-1)^j C(G,j)C(N-3j,F-3j)/C(N,F)
    calibrated: false
  - quantity: copyset R3 P loss approx (N=10000, F=100, S=200)
    estimate:
      figure: any-loss
      method: counting
    published: '0.2763626066'
    given:
      cluster.racks: 250
      pangu.dataset.bytes: 4999500MiB
      pangu.placement: '{kind: copyset, scatter_width: 200}'
    tolerance:
      standard_errors: 3.0
    source: 1-(1-C(F,3)/C(N,3))^(#copysets)
    calibrated: false
  - quantity: copyset R3 expected lost chunks (N=10000, F=100, S=200)
    estimate:
      figure: lost-groups
      method: counting
    published: '4.851970394'
    given:
      cluster.racks: 250
      pangu.dataset.bytes: 4999500MiB
      pangu.placement: '{kind: copyset, scatter_width: 200}'
    tolerance:
      standard_errors: 3.0
    source: M*C(F,3)/C(N,3) (same mean as random!); scaled to 4,999,500 chunks
    calibrated: false
  - quantity: facebook window random copysets upper (N=10000, S=200)
    estimate:
      figure: copysets
      method: layout
    published: '201000000.0'
    given:
      cluster.racks: 250
      pangu.dataset.bytes: 33333333MiB
      pangu.placement: '{kind: node-group, machine_window: 201}'
    tolerance:
      bound: lower
    source: 'N*C(S+1,2) (paper: 275,000 at N=5000,S=10)'
    calibrated: false
  - quantity: copyset R3 number of copysets (N=10000, S=500, P=250)
    estimate:
      figure: copysets
      method: layout
    published: '833250.0000'
    given:
      cluster.racks: 250
      pangu.dataset.bytes: 12498750MiB
      pangu.placement: '{kind: copyset, scatter_width: 500}'
    tolerance:
      absolute: '250'
    source: P*floor(N/3), P=S/2
    calibrated: false
  - quantity: copyset R3 P loss exact (N=10000, F=100, S=500)
    estimate:
      figure: any-loss
      method: counting
    published: '0.5545972648'
    given:
      cluster.racks: 250
      pangu.dataset.bytes: 12498750MiB
      pangu.placement: '{kind: copyset, scatter_width: 500}'
    tolerance:
      standard_errors: 3.0
    source: 1-p0^P, p0=sum_j(-1)^j C(G,j)C(N-3j,F-3j)/C(N,F)
    calibrated: false
  - quantity: copyset R3 expected lost chunks (N=10000, F=100, S=500)
    estimate:
      figure: lost-groups
      method: counting
    published: '12.12992598'
    given:
      cluster.racks: 250
      pangu.dataset.bytes: 12498750MiB
      pangu.placement: '{kind: copyset, scatter_width: 500}'
    tolerance:
      standard_errors: 3.0
    source: M*C(F,3)/C(N,3) (same mean as random!); scaled to 12,498,750 chunks
    calibrated: false
  - quantity: Cidon13 RAMCloud5000 random P loss (N=5000, chunks_per_node=8000)
    estimate:
      figure: any-loss
      method: counting
    published: '0.9999'
    given:
      cluster.racks: 125
      pangu.dataset.bytes: 13333333MiB
    tolerance:
      standard_errors: 3.0
    source: Cidon et al., ATC 2013, abstract
    calibrated: false
  - quantity: RAMCloud5000 random P loss (N=5000)
    estimate:
      figure: any-loss
      method: counting
    published: '0.9999964605'
    given:
      cluster.racks: 125
      pangu.dataset.bytes: 13333333MiB
    tolerance:
      standard_errors: 3.0
    source: closed form for Cidon et al., ATC 2013
    calibrated: false
  - quantity: RAMCloud5000 copyset P loss (N=5000, S=2)
    estimate:
      figure: any-loss
      method: counting
    published: '0.001567295390'
    given:
      cluster.racks: 125
      pangu.dataset.bytes: 1000000MiB
      pangu.placement: '{kind: copyset, scatter_width: 2}'
    tolerance:
      standard_errors: 3.0
    source: closed form for Cidon et al., ATC 2013
    calibrated: false
  - quantity: Cidon13 FacebookHDFS random P loss (N=5000, S=10)
    estimate:
      figure: any-loss
      method: counting
    published: '0.228'
    given:
      cluster.racks: 125
      pangu.dataset.bytes: 6875000MiB
      pangu.placement: '{kind: node-group, machine_window: 11}'
    tolerance:
      standard_errors: 3.0
    source: Cidon et al., ATC 2013, abstract; a window of 11
    calibrated: false
    known_gap: The paper takes its 275,000 copysets as independent. Neighbouring sets share two servers and 
      fail together, so that any loss is rarer. With the window of 10 that the paper names there are 225,000 
      sets, and its formula gives 19.1 %.
  - quantity: FacebookHDFS random P loss (N=5000)
    estimate:
      figure: any-loss
      method: counting
    published: '0.2280808221'
    given:
      cluster.racks: 125
      pangu.dataset.bytes: 6875000MiB
      pangu.placement: '{kind: node-group, machine_window: 11}'
    tolerance:
      standard_errors: 3.0
    source: 275000 copysets; a window of 11
    calibrated: false
    known_gap: The paper takes its 275,000 copysets as independent. Neighbouring sets share two servers and 
      fail together, so that any loss is rarer. With the window of 10 that the paper names there are 225,000 
      sets, and its formula gives 19.1 %.
  - quantity: Cidon13 FacebookHDFS copyset P loss (N=5000, S=10)
    estimate:
      figure: any-loss
      method: counting
    published: '0.0078'
    given:
      cluster.racks: 125
      pangu.dataset.bytes: 1000000MiB
      pangu.placement: '{kind: copyset, scatter_width: 10}'
    tolerance:
      standard_errors: 3.0
    source: Cidon et al., ATC 2013, abstract
    calibrated: false
  - quantity: FacebookHDFS copyset P loss (N=5000, S=10)
    estimate:
      figure: any-loss
      method: counting
    published: '0.007811951268'
    given:
      cluster.racks: 125
      pangu.dataset.bytes: 1000000MiB
      pangu.placement: '{kind: copyset, scatter_width: 10}'
    tolerance:
      standard_errors: 3.0
    source: closed form for Cidon et al., ATC 2013
    calibrated: false
  - quantity: R3 random P any loss (N=5000, F=50, stripes=16666666)
    estimate:
      figure: any-loss
      method: counting
    published: '0.9999998465'
    given:
      cluster.racks: 125
      pangu.dataset.bytes: 16666666MiB
    tolerance:
      standard_errors: 3.0
    source: 1-(1-p_set)^stripes
    calibrated: false
  - quantity: R3 copyset P10perm P any loss (N=5000, F=50)
    estimate:
      figure: any-loss
      method: counting
    published: '0.01556080390'
    given:
      cluster.racks: 125
      pangu.dataset.bytes: 333200MiB
      pangu.placement: '{kind: copyset, scatter_width: 20}'
    tolerance:
      standard_errors: 3.0
    source: 10 permutations, (10*floor(N/n)) sets
    calibrated: false
  - quantity: R3 p set (N=10000, F=100)
    estimate:
      figure: lost-share
      method: biasing
    published: '9.704911279e-07'
    given:
      cluster.racks: 250
      pangu.dataset.bytes: 1000MiB
    tolerance:
      standard_errors: 3.0
    source: hypergeom P(>=m+1 of n in F)
    calibrated: false
  - quantity: RS 6 3 copyset P10perm P any loss (N=5000, F=50)
    estimate:
      figure: any-loss
      method: counting
    published: '0.005949297682'
    given:
      cluster.racks: 125
      pangu.dataset.bytes: 666000MiB
      pangu.redundancy: rs-6-3
      pangu.placement: '{kind: copyset, scatter_width: 80}'
    tolerance:
      standard_errors: 3.0
    source: 10 permutations, (10*floor(N/n)) sets
    calibrated: false
  - quantity: RS 8 3 p set (N=5000, F=50)
    estimate:
      figure: lost-share
      method: biasing
    published: '2.774562211e-06'
    given:
      cluster.racks: 125
      pangu.dataset.bytes: 8000MiB
      pangu.redundancy: rs-8-3
    tolerance:
      standard_errors: 3.0
    source: hypergeom P(>=m+1 of n in F)
    calibrated: false
  - quantity: RS 8 3 copyset P10perm P any loss (N=5000, F=50)
    estimate:
      figure: any-loss
      method: counting
    published: '0.01251752570'
    given:
      cluster.racks: 125
      pangu.dataset.bytes: 726400MiB
      pangu.redundancy: rs-8-3
      pangu.placement: '{kind: copyset, scatter_width: 100}'
    tolerance:
      standard_errors: 3.0
    source: 10 permutations, (10*floor(N/n)) sets
    calibrated: false
  - quantity: RS 8 3 p set (N=10000, F=100)
    estimate:
      figure: lost-share
      method: biasing
    published: '2.944267942e-06'
    given:
      cluster.racks: 250
      pangu.dataset.bytes: 8000MiB
      pangu.redundancy: rs-8-3
    tolerance:
      standard_errors: 3.0
    source: hypergeom P(>=m+1 of n in F)
    calibrated: false
  - quantity: RS 8 3 copyset P10perm P any loss (N=10000, F=100)
    estimate:
      figure: any-loss
      method: counting
    published: '0.02640846803'
    given:
      cluster.racks: 250
      pangu.dataset.bytes: 1454400MiB
      pangu.redundancy: rs-8-3
      pangu.placement: '{kind: copyset, scatter_width: 100}'
    tolerance:
      standard_errors: 3.0
    source: 10 permutations, (10*floor(N/n)) sets
    calibrated: false
  - quantity: RS 8 4 p set (N=5000, F=50)
    estimate:
      figure: lost-share
      method: biasing
    published: '6.124924976e-08'
    given:
      cluster.racks: 125
      pangu.dataset.bytes: 8000MiB
      pangu.redundancy: rs-8-4
    tolerance:
      standard_errors: 3.0
    source: hypergeom P(>=m+1 of n in F)
    calibrated: false
  - quantity: RS 8 4 random P any loss (N=5000, F=50, stripes=4166666)
    estimate:
      figure: any-loss
      method: counting
    published: '0.2252424787'
    given:
      cluster.racks: 125
      pangu.dataset.bytes: 33333328MiB
      pangu.redundancy: rs-8-4
    tolerance:
      standard_errors: 3.0
    source: 1-(1-p_set)^stripes
    calibrated: false
  - quantity: RS 8 4 copyset P10perm P any loss (N=10000, F=100)
    estimate:
      figure: any-loss
      method: counting
    published: '0.0005641851160'
    given:
      cluster.racks: 250
      pangu.dataset.bytes: 1332800MiB
      pangu.redundancy: rs-8-4
      pangu.placement: '{kind: copyset, scatter_width: 110}'
    tolerance:
      standard_errors: 3.0
    source: 10 permutations, (10*floor(N/n)) sets
    calibrated: false
  - quantity: RS 10 4 random P any loss (N=10000, F=100, stripes=7142857)
    estimate:
      figure: any-loss
      method: counting
    published: '0.6999947461'
    given:
      cluster.racks: 250
      pangu.dataset.bytes: 71428570MiB
      pangu.redundancy: rs-10-4
    tolerance:
      standard_errors: 3.0
    source: 1-(1-p_set)^stripes
    calibrated: false
  - quantity: RS 10 4 copyset P10perm P any loss (N=10000, F=100)
    estimate:
      figure: any-loss
      method: counting
    published: '0.001202749849'
    given:
      cluster.racks: 250
      pangu.dataset.bytes: 1428000MiB
      pangu.redundancy: rs-10-4
      pangu.placement: '{kind: copyset, scatter_width: 130}'
    tolerance:
      standard_errors: 3.0
    source: 10 permutations, (10*floor(N/n)) sets
    calibrated: false
  - quantity: LRC 12 2 2 lower bound 5plus random P any loss (N=5000, F=50, stripes=3125000)
    estimate:
      figure: any-loss
      method: counting
    published: '0.6409482746'
    given:
      cluster.racks: 125
      pangu.dataset.bytes: 37500000MiB
      pangu.redundancy: rs-12-4
    tolerance:
      standard_errors: 3.0
    source: 1-(1-p_set)^stripes
    calibrated: false
  - quantity: LRC 12 2 2 lower bound 5plus copyset P10perm P any loss (N=5000, F=50)
    estimate:
      figure: any-loss
      method: counting
    published: '0.001022127229'
    given:
      cluster.racks: 125
      pangu.dataset.bytes: 748800MiB
      pangu.redundancy: rs-12-4
      pangu.placement: '{kind: copyset, scatter_width: 150}'
    tolerance:
      standard_errors: 3.0
    source: 10 permutations, (10*floor(N/n)) sets
    calibrated: false
  - quantity: LRC 12 2 2 lower bound 5plus p set (N=10000, F=100)
    estimate:
      figure: lost-share
      method: biasing
    published: '3.619589154e-07'
    given:
      cluster.racks: 250
      pangu.dataset.bytes: 12000MiB
      pangu.redundancy: rs-12-4
    tolerance:
      standard_errors: 3.0
    source: hypergeom P(>=m+1 of n in F)
    calibrated: false
  - quantity: LRC 12 2 2 lower bound 5plus copyset P10perm P any loss (N=10000, F=100)
    estimate:
      figure: any-loss
      method: counting
    published: '0.002259686686'
    given:
      cluster.racks: 250
      pangu.dataset.bytes: 1500000MiB
      pangu.redundancy: rs-12-4
      pangu.placement: '{kind: copyset, scatter_width: 150}'
    tolerance:
      standard_errors: 3.0
    source: 10 permutations, (10*floor(N/n)) sets
    calibrated: false
  - quantity: HDFSdefault 2rack fraction lost 2 racks down (racks=125)
    estimate:
      figure: two-racks-share
      method: layout
    published: '0.0001290322581'
    given:
      cluster.racks: 125
      pangu.dataset.bytes: 3333333MiB
      pangu.placement: hdfs
    tolerance:
      standard_errors: 3.0
    source: 1/C(k,2)
    calibrated: false
  - quantity: rack distinct fraction lost 2 racks down (racks=125)
    estimate:
      figure: two-racks-share
      method: layout
    published: '0'
    given:
      cluster.racks: 125
      pangu.dataset.bytes: 3333333MiB
      pangu.placement: rack-spread
    tolerance:
      standard_errors: 3.0
    source: '0'
    calibrated: false
  - quantity: rack oblivious P chunk on 3 distinct racks (racks=125, npr=40)
    estimate:
      figure: racks-apart-share
      method: layout
    published: '0.9767139502'
    given:
      cluster.racks: 125
      pangu.dataset.bytes: 16666666MiB
    tolerance:
      absolute: '0.00011'
    source: C(k,3)npr^3/C(N,3)
    calibrated: false
  - quantity: HDFSdefault 2rack P loss 2 racks down (racks=250, M=33333333)
    estimate:
      figure: two-racks-any-loss
      method: layout
    published: '1.000000000'
    given:
      cluster.racks: 250
      pangu.dataset.bytes: 3333333MiB
      pangu.placement: hdfs
    tolerance:
      absolute: '0'
    source: 1-(1-1/C(k,2))^M (unordered rack pair)
    calibrated: false
  - quantity: rack oblivious fraction lost 1 rack down (racks=250, npr=40)
    estimate:
      figure: one-rack-share
      method: layout
    published: '5.929778815e-08'
    given:
      cluster.racks: 250
      pangu.dataset.bytes: 33333333MiB
    tolerance:
      relative: 0.13
    source: C(npr,3)/C(N,3)
    calibrated: false
  - quantity: rack oblivious P chunk on 3 distinct racks (racks=250, npr=40)
    estimate:
      figure: racks-apart-share
      method: layout
    published: '0.9883284788'
    given:
      cluster.racks: 250
      pangu.dataset.bytes: 33333333MiB
    tolerance:
      absolute: '5.6e-05'
    source: C(k,3)npr^3/C(N,3)
    calibrated: false
  - quantity: random single choice max over mean (N=5000, c=10000)
    estimate:
      figure: pieces-max-over-mean
      method: layout
    published: '1.035607917'
    given:
      cluster.racks: 125
      pangu.dataset.bytes: 16666666MiB
    tolerance:
      absolute: '0.0093'
    source: 1+sqrt(2 ln N/c) extreme-value corrected
    calibrated: false
  - quantity: two choice max minus mean order (N=5000)
    estimate:
      figure: pieces-max-minus-mean
      method: layout
    published: '3.090378074'
    given:
      cluster.racks: 125
      pangu.dataset.bytes: 166666MiB
      pangu.placement: two-choices
    tolerance:
      absolute: '2'
    source: ln ln N/ln 2 + O(1), independent of c; here 100 chunks a server
    calibrated: false
  - quantity: random single choice chunks sd (N=10000, c=10000)
    estimate:
      figure: pieces-sd
      method: layout
    published: '99.99499987'
    given:
      cluster.racks: 250
      pangu.dataset.bytes: 33333333MiB
    tolerance:
      relative: 0.021
    source: 'sqrt(c(1-1/N)) (R picks w/o replacement: slightly less)'
    calibrated: false
  - quantity: two choice max minus mean order (N=10000)
    estimate:
      figure: pieces-max-minus-mean
      method: layout
    published: '3.203254473'
    given:
      cluster.racks: 250
      pangu.dataset.bytes: 333333MiB
      pangu.placement: two-choices
    tolerance:
      absolute: '2'
    source: ln ln N/ln 2 + O(1), independent of c; here 100 chunks a server
    calibrated: false
  - quantity: LRC 12 2 2 MR p set (N=5000, F=50)
    estimate:
      figure: lost-share
      method: biasing
    published: '2.324352801e-06'
    given:
      cluster.racks: 125
      pangu.dataset.bytes: 12000MiB
      pangu.redundancy: lrc-12-2-2
    tolerance:
      standard_errors: 3.0
    source: hypergeom over undecodable patterns
    calibrated: false
  - quantity: LRC 12 2 2 MR copyset P10perm P any loss (N=5000, F=50)
    estimate:
      figure: any-loss
      method: counting
    published: '0.007225756943'
    given:
      cluster.racks: 125
      pangu.dataset.bytes: 748800MiB
      pangu.redundancy: lrc-12-2-2
      pangu.placement: '{kind: copyset, scatter_width: 150}'
    tolerance:
      standard_errors: 3.0
    source: 10 permutations
    calibrated: false
  - quantity: LRC 12 2 2 MR p set (N=10000, F=100)
    estimate:
      figure: lost-share
      method: biasing
    published: '2.475319925e-06'
    given:
      cluster.racks: 250
      pangu.dataset.bytes: 12000MiB
      pangu.redundancy: lrc-12-2-2
    tolerance:
      standard_errors: 3.0
    source: hypergeom over undecodable patterns
    calibrated: false
  not_expressed:
  - quantity: random R3 possible copysets (N=5000)
    published: 20820835000.0
    reason: A number of combinations; no layout uses them all, so the model has nothing to count.
  - quantity: rack distinct R3 possible copysets (N=5000, racks=125, nodes_per_rack=40)
    published: 20336000000.0
    reason: A number of combinations; no layout uses them all, so the model has nothing to count.
  - quantity: rack distinct R3 possible copysets (N=10000, racks=250, nodes_per_rack=40)
    published: 164672000000.0
    reason: A number of combinations; no layout uses them all, so the model has nothing to count.
  quick: false
calibrated: []
