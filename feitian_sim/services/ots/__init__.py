"""OTS, the table service: tables with multi-column keys, partitioned by Fuxi's service framework.

An *instance* is one service of Fuxi. Its key space holds the rows of all tables, one table after the other
(:mod:`.keys`). The key space is split into partitions, each served by one worker at a time. A partition's rows are a
log-structured merge tree on files of Pangu (:mod:`.partition`). So a worker may die at any time: another worker loads the
partition from its log and its files. Partition splits are decided by that framework, in
:mod:`feitian_sim.fuxi.service.hotspot`.

There is no table master. The tables are listed in the *catalogue* (:mod:`.catalogue`), itself a table in the first
partition. Clients read the catalogue, validate requests against it, and find partitions through the service's table in
Nuwa (:mod:`.client`). The client library takes the role of the real service's front ends: it enforces the limits and
produces the error codes.

Guarantees. An operation on a row is linearizable. Rows that are written together, which must have the same first key
column, are written atomically. A request that is repeated, because a worker has died or a message was lost, is executed
once. A scan shows each partition at one instant, one partition after the other. A worker checks each request's capability
against the table that the request's keys name (:mod:`.permissions`).
"""
