# yaml-language-server: $schema=../feitian.schema.json
name: check-calls
question: Does a call that must not run twice run at most once, whatever happens to servers, machines and connections?
description: >-
  For `feitian check`: callers find three servers by a name in Nuwa, and retry, with the same request id, calls that may not
  have run. The servers share their machines with Nuwa's, so that they die with them.
seed: 1
duration: 3300ms
sample_every: 3300ms

cluster:
  racks: 3
  machines_per_rack: 2
  machine: {cores: 4, memory: 16GiB, disks: 1, disk: ssd-1tb, nic: 10Gbit/s}
  clients: {machines: 3}

kuafu: {keepalive: 400ms, retransmit: 20ms}
nuwa:
  servers: 3
  session: 800ms
  request_deadline: 250ms
  retry: 20ms
  backoff_max: 200ms
  log: {heartbeat: 60ms, election_timeout: 130ms, election_spread: 80ms, lease: 130ms, retry: 60ms}

load:
  - kind: rpc
    name: echo
    servers: {machines: [r0/m0, r1/m0, r2/m0]}
    callers: {machines: [r0/m1, r1/m1, r2/m1], per_machine: 1}
    discovery: {service: echo, balance: round-robin}
    arrival: {kind: poisson, rate: 150/s}
    service: {kind: exponential, mean: 10ms}
    deadline: 500ms
    idempotent: false
    stop: 1200ms
  - {kind: nuwa-history, name: after, clients: 2, operations: 2, files: 1, think: 20ms, start: 2600ms}

check:
  focus: [kuafu]
  profile: swarm
  invariants: [KF1, KF2, KF6, G4, G6, NW1, NW15]
  faults_until: 1s
  converge: 1500ms
  budget: {servers_down: 1, disks_lost: 0}
