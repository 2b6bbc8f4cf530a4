name: check-watches-nw15-seed-617
question: 'Does NW15 hold: with a healthy core, every open or new operation ends, and its effect is known?'
seed: 617
duration: 3500ms
sample_every: 3500ms
cluster:
  racks: 3
  machines_per_rack: 1
  machine: {cores: 4, memory: 16GiB, disks: 1, disk: ssd-1tb, nic: 10Gbit/s}
  clients: {machines: 3}
kuafu: {keepalive: 400ms, retransmit: 20ms}
nuwa:
  servers: 3
  session: 800ms
  request_deadline: 200ms
  retry: 20ms
  backoff_max: 100ms
  log: {heartbeat: 30ms, election_timeout: 60ms, election_spread: 40ms, lease: 60ms, retry: 40ms, snapshot_every: 4, window: 4, 
      batch_commands: 256, replay_cpu: 83us}
  write_cpu: 75us
load:
- kind: nuwa-history
  name: ops
  clients: 6
  operations: 25
  files: 2
  session: 200ms
  think: 25ms
  ratios: {put: 3, cas: 0.3, create: 1, delete: 0.7, linearizable_read: 0.3, get: 2, stat: 0.2, watch: 4, ephemeral: 0.2}
  script:
  - {client: 2, at: 25000000ns, op: watch, key: f0}
  - {client: 5, at: 25000000ns, op: watch, key: f1}
  - {client: 2, at: 50334391ns, op: watch, key: f0}
  - {client: 5, at: 50355200ns, op: put, key: f0, argument: '5.1'}
  - {client: 0, at: 50819379ns, op: delete, key: f1}
  - {client: 2, at: 75476899ns, op: create, key: f0, argument: '2.2'}
  - {client: 5, at: 76001686ns, op: delete, key: f1}
  - {client: 0, at: 104550565ns, op: put, key: f1, argument: '0.3'}
  - {client: 2, at: 107338364ns, op: get, key: f0}
  - {client: 5, at: 107822425ns, op: ephemeral, key: f0, argument: '5.3'}
  - {client: 1, at: 108348756ns, op: watch, key: f1}
  - {client: 0, at: 129991346ns, op: watch, key: f0}
  - {client: 2, at: 132480427ns, op: put, key: f0, argument: '2.4'}
  - {client: 5, at: 133386629ns, op: watch, key: f1}
  - {client: 0, at: 155132614ns, op: create, key: f1, argument: '0.5'}
  - {client: 2, at: 158057815ns, op: get, key: f0}
  - {client: 5, at: 158529451ns, op: get, key: f0}
  - {client: 0, at: 180567274ns, op: watch, key: f1}
  - {client: 2, at: 183200369ns, op: watch, key: f1}
  - {client: 5, at: 183670973ns, op: put, key: f0, argument: '5.6'}
  - {client: 0, at: 230851277ns, op: linearizable_read, key: f1}
  - {client: 2, at: 233617937ns, op: cas, key: f0, argument: 2:2.8}
  - {client: 5, at: 234381561ns, op: get, key: f1}
  - {client: 2, at: 259184271ns, op: get, key: f1}
  - {client: 5, at: 259523876ns, op: get, key: f1}
  - {client: 2, at: 304366959ns, op: watch, key: f0}
  - {client: 5, at: 304386959ns, op: delete, key: f0}
  - {client: 2, at: 743042572ns, op: watch, key: f1}
  - {client: 5, at: 743080268ns, op: put, key: f1, argument: '5.14'}
  - {client: 2, at: 768183721ns, op: watch, key: f1}
  - {client: 0, at: 774382969ns, op: watch, key: f1}
check:
  profile: none
  faults_until: 1100ms
  converge: 1500ms
  budget: {servers_down: 1, disks_lost: 0}
  ties: false
  liveness:
    after: 1100000us
    core: [r0/m0, r2/m0, clients/m0, clients/m1, clients/m2]
    elide: true
    margin: 180ms
  invariants: [NW15]
faults:
- kind: network-clog
  at: 420ms
  duration: 260ms
  target: {machine: clients/m2}
- kind: network-clog
  at: 743263us
  duration: 90ms
  target: {machine: clients/m2}
