"""OTS, the table service: tables with keys of several columns, in partitions that Fuxi's service framework serves.

An *instance* is one service of Fuxi. Its key space has the rows of all tables, one table after the other (:mod:`.keys`).
It is cut into partitions, each served by one worker at a time. A partition's rows are a log-structured merge tree on
files of Pangu (:mod:`.partition`). So a worker may die at any time: another one loads the partition from its log and its
files. Partition splits are decided by that framework, in :mod:`feitian_sim.fuxi.service.hotspot`.

There is no master of tables. Which tables there are is in the *catalogue* (:mod:`.catalogue`), a table in the first
partition. Clients read it, check requests by it, and find partitions by the service's table in Nuwa (:mod:`.client`).
What the real service's front ends do, the client library does here: it knows the limits and gives the error codes.

Guarantees. An operation on a row is linearizable. Rows that are written together, which have the same first key column,
are written all or none. A request that is repeated, because a worker has died or a message was lost, is executed once. A
scan shows each partition at one instant, one partition after the other. A worker checks the capability of each request on
the table that the request's keys name (:mod:`.permissions`).
"""
