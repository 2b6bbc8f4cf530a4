"""Dayu: deploys, upgrades, grows and shrinks the platform while it serves.

- :mod:`.plan`: the order and batches of a rolling upgrade. Pure.
- :mod:`.database`: the configuration database: machines, roles, versions, and the rollout in progress. Pure.
- :mod:`.master`: a server of the database; the leader is the controller.
- :mod:`.controller`: executes a rollout, and checks at its gates (:mod:`.gates`) whether it may continue.
- :mod:`.node`: the node daemon of a machine: it installs and restarts processes.
- :mod:`.client`: how an operator sends commands, and how others read the database.
"""
