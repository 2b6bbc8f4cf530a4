"""Pangu 盘古, who parted heaven and earth: the distributed file system of the platform, built like GFS and HDFS.

A file is a sequence of chunks of up to 64 MiB. A chunk has replicas, three by default, on different machines. Three
kinds of processes take part:

- A *client* is a library in the process that uses files (:class:`.client.client.PanguClient`). It gets chunk locations
  from the master, and exchanges data directly with the chunk servers.
- The *master* (:mod:`.master`) keeps the metadata: the tree of files, the chunks of each file, the version of each
  chunk. One master is active; the others stand by.
- A *chunk server* on each machine (:mod:`.chunkserver`) keeps replicas on its disks.

Map
---

Pangu has two models, of which the key ``pangu.model`` selects one. To learn how the file system works, read the explicit
model. Its master, chunk server and client import nothing from :mod:`.batched` or :mod:`.durability`, not even indirectly;
a contract in ``pyproject.toml`` checks this.

The *explicit model* simulates every process and message:

- :mod:`.master`, :mod:`.chunkserver`, :mod:`.client`: the three kinds of processes.
- :mod:`.messages`: what they send each other. :mod:`.content`: what stands for the stored bytes.
- :mod:`.operator`: adds, drains and decommissions servers.
- :mod:`.wiring`: puts the processes on machines.
- :mod:`.loads`: the workloads that use the client. The batched model reads the same settings.
- :mod:`.observer`: what the disks really hold, for metrics and checks. :mod:`.invariants`: the checks.

The *batched model* computes the same repairs and requests on arrays, for petabytes and years:

- :mod:`.batched`: the whole model, with its own loads. Its docstring defines row, lane, leg and step.
- :mod:`.durability`: estimates of losses that are too rare to simulate, for ``feitian durability``.

*Both models* share the rules and the data:

- :mod:`.placement`: which servers get a chunk. :mod:`.crush`: Ceph's algorithm for that.
- :mod:`.redundancy`: replication and erasure codes.
- :mod:`.recovery`: the rules of repair and backfill. :mod:`.rebalance`: which replicas move to emptier servers.
- :mod:`.reads`: which replica a client reads.
- :mod:`.reachability`: which servers reach the masters. :mod:`.scrub_load`: the disk time of scrubbing.
- :mod:`.dataset`: the files that exist at the start. :mod:`.survey`: the risks of their placement, without a simulation.
- :mod:`.columns`, :mod:`.record`: compact arrays for large tables.

*The rest of the platform* knows Pangu through :mod:`.subsystem`:

- :mod:`.config`: the section ``pangu`` of a scenario. :mod:`.lint`: its checks before a run.
- :mod:`.facts`: what a run emits. :mod:`.metrics`: what is computed from the facts.
- :mod:`.diagnostics`, :mod:`.limitations`, :mod:`.load_limits`: the warnings about a run, and what limited its requests.

How the explicit model works
----------------------------

*Metadata.* The master's state is a deterministic state machine (:mod:`.master.replicated_state`) over the records of a
replicated log, from which a restarted or newly elected master recovers it. The locations of replicas are in no record:
chunk servers report them when they register, and from time to time.

*Writing.* The master places a new chunk by a policy (:mod:`.placement`) and grants one replica the lease, which makes
it the primary (:mod:`.master.chunk_requests`). The same request creates the file, or seals the chunk before. The client
opens a write session at the primary, pushes the bytes through all replicas as one flow, and commits
(:mod:`.client.chunk_writer`). The primary answers when every replica has the bytes on its disk
(:mod:`.chunkserver.primary`). If a write fails, the chunk is not repaired: the file continues in a new one.

*Log files.* A log file has one writer, which sends each small append to all replicas at once
(:mod:`.client.log_writer`, :mod:`.chunkserver.log_appends`). Neither a primary nor the master is in the way. When a
replica fails or is slow, the log continues in a new chunk. Another client can take the log over: the master first seals
it, so that the old writer can add nothing (:mod:`.master.log_requests`).

*Random access files.* They consist of blocks that can be overwritten, each with a checksum of its own
(:mod:`.content.blocks`). One client at a time has such a file. It sends its writes to all replicas, and remembers them
until they are flushed (:mod:`.client.block_file`, :mod:`.client.block_chunk`, :mod:`.chunkserver.block_replicas`). When a
replica fails, the chunk continues without it, and a new replica takes writes while the older blocks are copied to it
(:mod:`.master.block_requests`).

*Reading.* The client reads the best replica of the right version (:mod:`.client.chunk_reader`). The bytes are
checked by CRC-32C where they lie and where they arrive (:mod:`.content.extents`). A damaged replica is reported, dropped
and replaced. A client may also read records, each with the value that was written (``read_records``).

*Files.* Beside writing and reading, clients rename, truncate, snapshot and delete files, and open one to write to it
alone (:mod:`.master.file_requests`). For these the master first ends the lease on the file's last chunk. A deleted file
keeps its chunks for a while (:mod:`.master.deleted_files`).

*Failures.* A server that was silent for ``heartbeat.timeout`` is dead (:mod:`feitian_sim.runtime.failure_detector`).
Its chunks wait for repair, those with the fewest copies first, and are cloned within limits per server and cluster
(:mod:`.master.repair`). When a server comes back, its stale replicas are dropped and its good ones kept
(:mod:`.master.replica_tracker`).

*Erasure codes.* With a code (:mod:`.redundancy`), k chunks and their parities form a stripe, and each of these pieces is
a chunk with one replica (:mod:`.master.stripe_table`). The dataset is coded from the start. What clients write is
replicated, and is coded some time after it is sealed (:mod:`.master.coding`, :mod:`.chunkserver.stripe_coding`); random
access files stay replicated. A missing piece is decoded from others, by repair and by a client that wants it
(:mod:`.client.degraded_reads`, :mod:`.content.stripes`).

*Growth, shrinking, balance.* The operator adds, drains and decommissions servers (:mod:`.operator`); the master's log
records which servers belong to the cell (:mod:`.master.membership`). Replicas leave servers that are drained
(:mod:`.master.migration.drain`), and go from fuller servers to emptier ones under a rebalancer (:mod:`.rebalance`).
A move is a clone and then a drop, in slots of its own (:mod:`.master.migration`, :mod:`.master.moves`). Between the
disks of one server replicas move without the master (:mod:`.chunkserver.disk_balance`).

*Hot spots.* Chunk servers report chunks that many clients read. Where the configuration (``hot``) allows it, the master
orders temporary copies (:mod:`.master.hot_chunks`, :mod:`.chunkserver.hot_copies`). Clients read them beside the
replicas. Copies that are no longer read are dropped.

*How the code is built.* Decisions are pure: :class:`.master.master.Master` takes requests, answers and times, and
returns effects (:mod:`.master.effects`). Thin processes act: :mod:`.master.server`, :mod:`.chunkserver.server` and
:mod:`.client.client`. Heartbeats that cannot be missed are elided (:mod:`feitian_sim.runtime.heartbeats`). To follow one
write through the code, read :mod:`.client.write_operations`, :mod:`.master.chunk_requests` and
:mod:`.chunkserver.primary`, in this order.

Sources: Ghemawat, Gobioff, Leung, "The Google File System", SOSP 2003; Alibaba Cloud help document 35108.
"""
