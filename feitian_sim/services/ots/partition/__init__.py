"""OTS partitions: each is a log-structured merge tree stored in Pangu files and served by one worker.

A write is appended to the partition's log, then applied to the *memtable*. When the memtable is large, a *minor
compaction* writes it to a sorted file, and the older part of the log is deleted. *Major compactions* merge sorted files.
A read combines the memtable and the files: it takes the row's newest complete entry and applies all newer changes (O'Neil
and others, "The log-structured merge-tree", 1996; Chang and others, "Bigtable", OSDI 2006, sec. 5).

:mod:`.program` loads a partition, :mod:`.partition` serves requests, :mod:`.writes` is the write path and :mod:`.tree`
the read path. :mod:`.compactions` runs in the background, and :mod:`.compaction_policies` selects the files to merge.
"""
