"""Services: user-defined roles that are kept running, and partitions of a key space that their workers serve (F5).

A service is described (:mod:`.description`) and run by a ServiceMaster (:mod:`.service_master`, pure;
:mod:`.service_server` drives it). Each *role* is kept at its number of workers on granted resources. Keys are bytes. They
are cut into ranges, the *partitions*; each is loaded by one worker of one role, which answers its requests
(:mod:`.partition_server`). The *table* (:mod:`.table`) maps partitions to workers. It is a file in Nuwa, updated by
compare-and-set. Clients read it there, cache it, and reload it when a request reaches the wrong worker.

At most one owner. A worker serves under a *lease* that it renews with the ServiceMaster. The worker counts the lease from
the moment of its request, by its own monotonic clock; when it expires, the worker drops its partitions. The ServiceMaster
counts from the moment of its answer, plus a margin for clock drift, before it reassigns a silent worker's partitions. It
answers only while it holds the service's lock in Nuwa. So a ServiceMaster that was replaced renews nothing, and its
successor waits once for a lease and the margin if it does not know the leases. A partition is free earlier only if the
machine's Tubo reports that the process has ended, or the worker itself reports that it has released the partition.

The FuxiMaster watches the lock, and starts a successor when a ServiceMaster loses it. With the default timeouts, the
successor renews the leases before they end.

A partition's durable state is in its folder in Pangu. The *program* of the role loads a partition from there and answers
its requests (:mod:`.program`); a role without one has the plain program (:mod:`.plain_program`). The log of a partition
consists of Pangu log files (:mod:`.partition_log`). An owner takes them over before it reads them. From then on Pangu
rejects the writes of all earlier owners, so a late write of a paused worker does no harm.

Each time that a partition gets an owner, even the same one again, it gets a fencing *token* larger than all before, which
is in the table before any process learns of the new owner. Files that an owner creates can have the token in their names.

Splits and merges. The owner of a partition chooses the split key. The successors of a partition read its files, and the
table names it as their *parent* until they do not need them any more. Then the ServiceMaster deletes its folder
(:mod:`.partition_folders`).

Moves are sent as desired state, not as steps. The ServiceMaster sends each worker the numbered list of all partitions
that it is to hold. The worker releases partitions that are not listed, loads new ones, and reports what it holds. So a
lost message or the death of a ServiceMaster leaves no move half done: the table names the owner, and the next
ServiceMaster sends the list again.
"""
