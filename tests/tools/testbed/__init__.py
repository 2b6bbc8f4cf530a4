"""``make testbed``: predicts real storage systems, runs them in network namespaces, and compares.

:mod:`.experiment` describes an experiment and gives its scenario. :mod:`.ceph` and :mod:`.hdfs` run it in a :mod:`.lab`.
These four modules and :mod:`.measure` import only the standard library, because they run in the system's Python, which
has the bindings of Ceph. :mod:`.campaign` orders the steps, and :mod:`.results` compares.
"""
