# Nuwa with the defaults of etcd 3.5. Select it with `extends: etcd`. Its elections and
# leases were compared with etcd 3.4.23 (--pre-vote) on the testbed, with disks in memory.
#
# Not reproduced: Raft's messages, the CPU time of reads, disk I/O of the database, the
# transfer of leadership at a graceful stop, the minimum TTL of 1.5 election timeouts, and
# the wait of up to 0.5 s for the scan for expired leases.
# `nuwa.session` is the TTL of a lease.
nuwa:
  # The smallest cluster that survives a failure.
  servers: 3
  # --max-request-bytes.
  value_limit: 1536KiB
  # Fitted to the 50,104 writes a second of etcd's guide "Performance". Another cluster
  # reached half of that (etcd issue 13053): use the inverse of your own peak rate.
  apply_cpu: 20us
  log:
    # --heartbeat-interval and --election-timeout.
    heartbeat: 100ms
    election_timeout: 1s
    # A member waits for one to two election timeouts: change both keys together.
    election_spread: 1s
    # A leader whose disk stalls stops sending heartbeats.
    leader_needs_disk: true
    # --snapshot-count.
    snapshot_every: 100000
# For `feitian sensitivity`: the values that are not just taken from a configuration.
x-basis:
  nuwa.apply_cpu: fitted
