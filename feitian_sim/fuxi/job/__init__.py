"""Jobs: graphs of tasks, whose instances run one after the other on reused workers (F6 to F10).

A job is a graph of *tasks*, and a task consists of *instances*. Each run of an instance is an *attempt*; the triple of
task, instance and attempt is a *piece*. A *worker* is a process that runs instances of one task until none is left.

**The path of one job.** Read these modules in this order:

1. :mod:`.description` is what the user writes, and :mod:`.plan` checks it against the cell.
2. :mod:`.job_server` is the JobMaster's process. It does all the waiting and sending; the next three modules are pure.
3. :mod:`.job_master` decides when a task may start, which result counts, and what a failure means.
4. :mod:`.worker_pool` requests, starts and stops workers.
5. :mod:`.task_master` chooses the next instance for a free worker.
6. :mod:`.instance_work` runs on the worker: it reads, sorts, computes and writes.
7. :mod:`.commit_tracker` commits results with the snapshot, which lets the next tasks start.
8. :mod:`.output_commit` makes the job's output visible in Pangu.

**The other modules**, by subject:

- Describing a job: :mod:`.job_file`, :mod:`.mapreduce`, :mod:`.graph`, :mod:`.program`, :mod:`.data_program`.
- Starting it: :mod:`.application`, :mod:`.shared`, :mod:`.inputs`, :mod:`.split`, :mod:`.instance_sizes`.
- Scheduling: :mod:`.instance_table`, :mod:`.pending_instances`, :mod:`.pipelined_edges`, :mod:`.task_components`.
- From decisions to messages: :mod:`.effects`, :mod:`.work_builder`, :mod:`.worker_calls`, :mod:`.job_messages`.
- Moving data: :mod:`.shuffle`, :mod:`.local_outputs`, :mod:`.output_cache`, :mod:`.disk_queues`, :mod:`.external_sort`,
  :mod:`.run_merge`.
- Failures: :mod:`.blacklist`, :mod:`.retry_delays`, :mod:`.backup_instance`, :mod:`.checkpoints`, :mod:`.snapshot`,
  :mod:`.snapshot_file`.
- Measuring: :mod:`.facts`, :mod:`.job_facts`, :mod:`.attempts`, :mod:`.phase_log`, :mod:`.metrics`.

:mod:`..appmaster` has what a JobMaster shares with a ServiceMaster, such as the client of the FuxiMaster.
:mod:`..batched` drives the same pure modules without messages.

**Edges.** On a barrier edge, the consumer starts when all producer instances are committed. On a stream edge, it starts
while the producer runs, reads output as it is produced, and ends no earlier than its producers. Consumers pull the output
that producers left on local disks (:mod:`.shuffle`). If a machine dies with output that a consumer still needs, those
instances run again. Output in Pangu survives.

**Commits.** An instance is done once it is in the snapshot: a file in Nuwa, updated by compare-and-set on
its version, which fences earlier JobMasters. If an instance runs twice (a backup, or after a machine was wrongly declared
lost), the first result in the snapshot counts and the other is discarded. A restarted JobMaster reads the snapshot and
queries its machines for running work. It reruns exactly the instances that are not in the snapshot, are not running, and
have no result kept by a worker.
"""
