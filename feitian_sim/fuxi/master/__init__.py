"""The FuxiMaster: manages applications, machines and resource requests, with durable state in Nuwa.

:mod:`.server` is the process, :mod:`.leader_term` serves requests while the process is the leader, and :mod:`.master`
makes the decisions.
"""
