# yaml-language-server: $schema=../feitian.schema.json
name: election-timeout
question: How long is Nuwa without a leader after a crash, for three election timeouts?
description: The leader of five servers crashes 100 times, after Ongaro and Ousterhout, ATC 2014, figure 16.
duration: 303s
cluster: {racks: 5, machines_per_rack: 4, machine: {disks: 1, disk: ssd-1tb}}
nuwa: {servers: 5}
faults:
  - {kind: machine-crash, every: 3s, jitter: 500ms, until: 301s, duration: 1s, target: {leader: nuwa.server}}
show: [nuwa.leaderless_s.mean]
sweep:
  nuwa.log.election_timeout: [50ms, 150ms, 300ms]
expect:
  - nuwa.leaderless_s.count == 100
  # The mean is 0.975 timeouts, 49 ms for the shortest and 293 ms for the longest, with a standard error of 1 %.
  - nuwa.leaderless_s.mean > 47ms
  - nuwa.leaderless_s.mean < 303ms
