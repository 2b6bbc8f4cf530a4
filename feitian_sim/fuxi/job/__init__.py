"""Jobs: graphs of tasks, whose instances run one after the other on reused workers (F6 to F10).

A job description (:mod:`.description`) is checked against the cell, turned into an execution plan (:mod:`.plan`), and run
by a JobMaster. The JobMaster requests workers from the FuxiMaster: one per task instance to run, at most ``workers`` per
task. The Tubo starts a granted worker, which runs instances until none is left and is then released. The TaskMaster
chooses each worker's next instance: one whose input is on its machine, else in its rack, else any.

Edges. On a barrier edge, the consumer starts when all producer instances are committed. On a stream edge, it starts while
the producer runs, reads output as it is produced, and ends no earlier than its producers. Consumers pull the output that
producers left on local disks (:mod:`.shuffle`). If a machine dies with output that a consumer still needs, those
instances run again. Output in Pangu survives.

Commits. An instance is done once it is in the snapshot (:mod:`.snapshot`): a file in Nuwa, updated by compare-and-set on
its version, which fences earlier JobMasters. If an instance runs twice (a backup, or after a machine was wrongly declared
lost), the first result in the snapshot counts and the other is discarded. A restarted JobMaster reads the snapshot and
queries its machines for running work. It reruns exactly the instances that are not in the snapshot, are not running, and
have no result kept by a worker.
"""
