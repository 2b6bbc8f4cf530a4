"""Jobs: graphs of tasks, whose instances run one after the other on reused workers (F6 to F10).

A job is described (:mod:`.description`), checked against the cell and turned into a plan of plain integers
(:mod:`.plan`), and run by a JobMaster. The JobMaster requests workers (units) from the FuxiMaster, never instances: each
task is one unit, requested once per instance to run, at most ``workers`` times. The Tubo starts a granted worker. The
worker runs instances in sequence until none is left, and is then released. The TaskMaster chooses the instance for a
worker: one whose input is on its machine, else in its rack, else any.

Edges. Behind a barrier the consumer starts when every producer's instance is committed. Along a stream the consumer is
requested as soon as the producer runs, reads output as it is produced, and ends no earlier than its producers. Consumers
pull the output that producers left on local disks (:mod:`.shuffle`). If a machine dies with output that a consumer still
needs, those instances run again. Output in Pangu survives.

Commits. An instance is done once it is in the snapshot (:mod:`.snapshot`): a file in Nuwa, updated by compare-and-set on
its version, which fences older attempts of the JobMaster. If an instance runs twice (a backup, or after a machine was
wrongly declared lost), the first result in the snapshot counts and the other is discarded. A new attempt of the JobMaster
reads the snapshot and queries its machines for running work. It reruns exactly the instances that are not in the
snapshot, are not running, and have no result kept by a worker.
"""
