"""The checks of a scenario's section ``pangu``, which run before the simulation.

:mod:`.rules` lists all checks. :mod:`.fill` checks how full the disks are, and :mod:`.spread` checks the rules that keep
replicas apart.
"""
