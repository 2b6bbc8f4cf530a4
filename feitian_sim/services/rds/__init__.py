"""RDS, relational databases: tables with primary keys, transactions, a standby, read replicas and backups.

A database is a few instances of ECS, each with its own disks. One is the primary, which executes all transactions. A
transaction keeps its changes private until it commits. Then they go to the pages in memory and, as one redo record, to
the log. It has committed when that record is durable on the primary's disk and the standby has it. Commits that wait for
the disk share a flush (group commit).

The standby and the replicas write the same records to their own logs and apply them to their own pages, as recovery does
after a crash. So there is one code path from a record to a page, and all members have the same pages.

The primary holds a lease in Nuwa, where it is found as ``nuwa://cell/rds/<database>``. Next to the lease is the in-sync
set, the members that have all committed transactions: only these may be promoted in a failover. A primary whose standby
times out may continue unreplicated, after removing the standby from that set. A returning member discards the records
that the new primary does not have.

Read :mod:`.engine` first, then :mod:`.member` (what runs in an instance), :mod:`.primary` and :mod:`.follower`,
:mod:`.lease` (who is primary), and :mod:`.backups`. :mod:`.client` is what others use.
"""
