# yaml-language-server: $schema=../feitian.schema.json
name: check-nuwa
question: Does coordination keep its guarantees, whatever goes wrong with two of five servers?
description: >-
  For `feitian check`: five servers, five clients that keep a history, and two that contend for a lock. Timeouts are short,
  so that a seed sees elections, expiries and reconnections in one and a half simulated seconds; it continues if needed,
  for three flaps of a server after the bound, each of which could depose a leader. Each seed draws knobs as well. A seed has few,
  closely spaced requests: for the same CPU time, that finds as many planted bugs as fewer, longer seeds do.
seed: 1
duration: 7s
sample_every: 4s

cluster:
  racks: 5
  machines_per_rack: 1
  machine: {cores: 4, memory: 16GiB, disks: 1, disk: ssd-1tb, nic: 10Gbit/s}
  clients: {machines: 5}

kuafu: {keepalive: 400ms, retransmit: 30ms}
nuwa:
  servers: 5
  session: 800ms
  request_deadline: 250ms
  retry: 30ms
  backoff_max: 200ms
  log: {heartbeat: 70ms, election_timeout: 150ms, election_spread: 80ms, lease: 150ms, retry: 60ms}

zhongkui: {servers: 1, session: 800ms}

load:
  - kind: nuwa-history
    name: ops
    clients: 5
    operations: 7
    files: 1
    think: 25ms
    ratios: {put: 4, cas: 1, create: 2, delete: 0.5, linearizable_read: 3, stat: 0.5, ephemeral: 0.5, get: 2, watch: 1, take: 0.5, nested: 3, browse: 2, subscribe: 0.7, close: 0.3}
  - {kind: nuwa-history, name: healed, clients: 1, operations: 2, files: 1, think: {kind: exponential, mean: 40ms}, start: 340ms, opens_late: true, until_answered: true}
  - {kind: nuwa-history, name: after, clients: 2, operations: 2, files: 1, think: 50ms, start: 1470ms, opens_late: true}
  - {kind: lock, name: locks, clients: 2, locks: 1, hold: 40ms, think: 40ms, give_up_after: {kind: exponential, mean: 30ms}, touch_every: 50ms, session: 400ms, stop: 320ms}

check:
  profile: swarm
  faults_until: 320ms
  converge: 3100ms
  end_early: {quiet: 450ms, full_run_share: 0.05}
  load_probability: {locks: 0.3, after: 0.2}
  budget: {servers_down: 2, disks_lost: 0, disk_loss_probability: 0.2}
  knobs:
    nuwa.log.snapshot_every: [4, 12, 10000]
    nuwa.log.window: [1, 4, 16]
    nuwa.log.batch_commands: [1, 1, 256]
    nuwa.log.announce_after: [0s, 30ms]
    nuwa.log.election_spread: [10ms, 80ms, 200ms]
