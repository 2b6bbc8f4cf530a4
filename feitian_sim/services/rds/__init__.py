"""RDS, relational databases: tables with primary keys, transactions, a standby, read replicas and backups.

A database consists of a few ECS instances (*members*), each with its own disks. The primary executes all transactions. A
transaction keeps its changes private until it commits. The changes then go to the pages in memory and, as one redo
record, to the log. The transaction is committed when that record is durable on the primary's disk and has reached the
standby. Commits that wait for the disk share a flush (group commit).

The standby and the replicas write the same records to their own logs and apply them to their own pages, as crash recovery
does. So there is one code path from a record to a page, and all members have the same pages.

The primary holds a lease in Nuwa, where clients find it as ``nuwa://cell/rds/<database>``. Nuwa also stores the in-sync
set, the members that have all committed transactions: only these may be promoted in a failover. A primary whose standby
times out may continue unreplicated, after removing the standby from that set. A returning member discards the records
that the new primary does not have.

Read :mod:`.engine` first, then :mod:`.member` (the server in each instance), :mod:`.primary` and :mod:`.follower`,
:mod:`.lease` (primary election), and :mod:`.backups`. :mod:`.client` is the public interface.
"""
