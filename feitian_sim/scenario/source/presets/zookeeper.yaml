# Nuwa with the settings of ZooKeeper's zoo_sample.cfg. Select it with
# `extends: zookeeper`. Its elections and sessions were compared with ZooKeeper 3.8.0 on
# the testbed, with disks in memory and almost no data.
#
# Not reproduced: Zab's messages, observers, the snapshot that a new leader writes, the
# rare election that fails and waits for initLimit, and the rounding of a session's expiry
# up to the next tick. Unlike in ZooKeeper, a server does not vote for one lease
# after its restart, and reads are never stale.
nuwa:
  # The smallest ensemble that survives a failure.
  servers: 3
  # A client leaves a silent server after two thirds of its session timeout, here of 10 s:
  # change this with nuwa.session.
  request_deadline: 6667ms
  # A new leader only restarts the timeouts of the sessions.
  extends_sessions: false
  log:
    # Half of tickTime, which is 2 s.
    heartbeat: 1s
    # ZooKeeper has no leases, so this one only spans the time between two heartbeats, in
    # which a follower must ignore other candidates: change both keys together.
    lease: 1200ms
    # syncLimit (5) times tickTime.
    election_timeout: 10s
    # A follower looks for a new leader as soon as its connection closes.
    detects_exit: true
    # finalizeWait is 200 ms. The rest, in which followers connect and synchronize, is
    # calibrated: six kills on the testbed stopped writes for 0.37 to 0.60 s.
    election_delay: 400ms
    election_spread: 100ms
    # Drawn between half of snapCount (100000) and all of it.
    snapshot_every: 75000
# For `feitian sensitivity`: the values that are not just taken from a configuration.
x-basis:
  nuwa.log.election_delay: fitted
  nuwa.log.election_spread: fitted
