name: newcomer-answers-between-commands
question: With one member down, does a newcomer join if the operator repeats its command less often than once in a lease?
seed: 870042
duration: 3300ms
sample_every: 3300ms
cluster:
  racks: 7
  machines_per_rack: 1
  machine: {cores: 4, memory: 16GiB, disks: 1, disk: ssd-1tb, nic: 10Gbit/s}
  clients: {machines: 3}
kuafu: {keepalive: 400ms, retransmit: 20ms}
nuwa:
  servers: 3
  session: 800ms
  request_deadline: 200ms
  retry: 40ms
  backoff_max: 100ms
  log: {heartbeat: 30ms, election_timeout: 60ms, election_spread: 5ms, lease: 30ms, retry: 40ms, snapshot_every: 10000, window: 16, 
      batch_commands: 1, replay_cpu: 27us}
  commands:
  - {kind: replace, at: 300ms, machine: r1/m0, by: r3/m0}
  - {kind: replace, at: 600ms, machine: r0/m0, by: r4/m0}
  replace_lost_every: 150ms
load:
- kind: nuwa-history
  name: ops
  clients: 6
  operations: 14
  files: 1
  think: 30ms
  ratios: {put: 4, cas: 1, create: 1, delete: 0.3, linearizable_read: 4, get: 0.5, stat: 0.5, watch: 0.2, ephemeral: 0.2}
- {kind: nuwa-history, name: after, clients: 1, operations: 2, files: 1, think: 50ms, start: 2450ms}
check:
  profile: none
  faults_until: 900ms
  converge: 1500ms
  budget: {servers_down: 1, disks_lost: 0, disk_loss_probability: 0.4}
  ties: true
  liveness:
    after: 900000us
    core: [r1/m0, r2/m0, r3/m0, r4/m0, r5/m0, r6/m0, clients/m0, clients/m1, clients/m2]
    elide: true
    margin: 180ms
faults:
- kind: process-crash-at
  at: 767269us
  duration: 24872us
  restart_after: 107859us
  point: before-sync
  machine: false
  count: 2
  target: {follower: nuwa.server}
- kind: disk-slow
  at: 671550us
  duration: 228450us
  factor: 12.2
  target: {machine: r3/m0, mode: one}
- kind: disk-slow
  at: 78349us
  duration: 821651us
  factor: 2.8
  target: {machine: r3/m0, mode: one}
- kind: disk-torn
  at: 66973us
  duration: 407246us
  target: {machine: r5/m0, mode: one}
- {kind: network-partition, at: 630506us, duration: 269494us, direction: out, split: one}
- kind: network-partition
  at: 267640us
  duration: 632360us
  direction: both
  among: nuwa.server
  split: majority
  target: {leader: nuwa.server}
- kind: network-delay
  at: 793355us
  duration: 106645us
  delay: 10us
  delay_jitter: 3760us
  target: {leader: nuwa.server}
- kind: network-delay
  at: 736942us
  duration: 163058us
  delay: 10us
  delay_jitter: 32363us
  target: {follower: nuwa.server}
  share: 0.096
- kind: network-reorder
  at: 261755us
  duration: 447213us
  share: 0.1
  gap: 53929us
  target: {role: nuwa.server, mode: all}
- kind: network-reset
  at: 267904us
  target: {machine: r0/m0}
- kind: process-slow
  at: 231462us
  duration: 447213us
  factor: 5.1
  target: {role: kuafu.proxy, machine: r0/m0}
- kind: rack-pdu
  at: 397319us
  duration: 8534us
  share: 0.7
  target: {rack: r0}
- kind: random-delay
  at: 107153us
  duration: 559952us
  point: sync
  share: 0.1
  up_to: 5485us
  target:
    machine: [r0/m0, r1/m0, r2/m0, r3/m0, r4/m0, r5/m0, r6/m0]
    mode: all
- kind: random-delay
  at: 58658us
  duration: 519196us
  point: timer
  share: 0.5
  up_to: 490us
  target:
    machine: [r0/m0, r1/m0, r2/m0, r3/m0, r4/m0, r5/m0, r6/m0]
    mode: all
- kind: network-partition
  at: 900000us
  groups:
  - [r0/m0]
  direction: both
- kind: process-reply-loss
  target: {party: emitter}
  when: {reply: nuwa.Attach, nth: 1, every: 1, times: 20}
  start: 109997us
  until: 900000us
  duration: 0us
- kind: process-kill
  target: {party: peer}
  when: {message: nuwa.Write, caller: zhongkui.authority, nth: 1, delay: 884us, every: 1, times: 3}
  start: 0us
  until: 832395us
  restart_after: 67605us
- kind: machine-crash
  target: {party: peer}
  when: {message: nuwa.Attach, nth: 3, every: 1, times: 5}
  start: 0us
  until: 823825us
  duration: 76175us
- kind: process-kill
  target: {party: emitter}
  when: {fact: nuwa.session_expired, nth: 1, delay: 1us}
  start: 0us
  until: 792448us
  restart_after: 107552us
- kind: process-kill
  target: {party: emitter}
  when: {reply: nuwa.Attach, nth: 4, delay: 22251us}
  start: 0us
  until: 540563us
  restart_after: 359437us
- kind: network-partition
  split: one
  direction: both
  target: {party: emitter}
  when: {fact: replog.caught_up, nth: 2, delay: 62313us}
  start: 0us
  until: 618078us
  duration: 281922us
- kind: network-partition
  split: one
  direction: in
  target: {leader: nuwa.server}
  when: {reply: nuwa.Read, caller: zhongkui.authority, nth: 1, delay: 884us}
  start: 0us
  until: 791030us
  duration: 108970us
- kind: rpc-failure
  at: 309467us
  duration: 292322us
  message: nuwa.Read
  effects: [refuse]
  share: 1.0
  target:
    machine: [r0/m0, r1/m0, r2/m0, r3/m0, r4/m0, r5/m0, r6/m0]
    mode: all
