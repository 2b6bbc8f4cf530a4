name: empty-sealed-chunk-without-a-replica
question: Can a file be read when a chunk was sealed before its first write, and the only server with a replica is down?
seed: 1
duration: 7s
sample_every: 7s
cluster:
  racks: 4
  machines_per_rack: 2
  machine: {cores: 8, memory: 32GiB, disks: 1, disk: ssd-1tb, nic: 10Gbit/s}
  clients: {machines: 1}
nuwa: {servers: 3}
pangu:
  log: {nvram: false}
  repair: {dispatch_cost: 1.9s}
  chunk_size: 1MiB
  lease: 250ms
  heartbeat: {every: 200ms, timeout: 800ms, scan: 100ms}
  client: {call_deadline: 300ms, data_deadline: 500ms, deadline: 1s, avoid: 400ms, backoff: 20ms, backoff_max: 200ms}
load:
- {kind: append, name: log, record_size: 128KiB, clients: 1, think: 200ms, stop: 2s}
- {kind: read, name: tail, over: log, clients: 1, think: 300ms, start: 4s, stop: 5s}
check:
  profile: none
  faults_until: 1s
  converge: 3s
  liveness:
    after: 1s
    core: [r0/m0, r0/m1, r1/m1, r2/m0, r2/m1, r3/m0, r3/m1, clients/m0]
  invariants: [PG8L]
faults:
- kind: process-reply-loss
  when: {reply: pangu.OpenWrite, nth: 1}
  target: {party: emitter}
  duration: 0us
# The primary of the first chunk, before its empty replica has been copied.
- kind: machine-crash
  when: {fact: pangu.chunk_closed, nth: 1}
  target: {machine: r1/m0}
