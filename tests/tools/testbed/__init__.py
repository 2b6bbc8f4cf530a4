"""``make testbed``: predicts real systems, runs them in network namespaces, and compares.

:mod:`.experiment` describes an experiment on storage and gives its scenario; :mod:`.ceph` and :mod:`.hdfs` run it in a
:mod:`.lab`. Each other system is one subclass of :class:`.service.ServiceExperiment`, listed in :mod:`.systems`. These
modules and :mod:`.measure` import only the standard library, because they run in the system's Python, which has the
bindings of Ceph. :mod:`.campaign` orders the steps. :mod:`.storage_results` and :mod:`.service_results`
predict and compare, and :mod:`.offered_load` gives the real clients the requests of the prediction.
:mod:`.generator` draws pairs of experiments on storage, and :mod:`.pairs` scores them.
"""
