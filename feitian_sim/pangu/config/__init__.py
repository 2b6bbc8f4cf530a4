"""The section ``pangu`` of a scenario.

:mod:`.cell` defines its keys. The other modules hold the limits on background copies, the times at which copies start,
and the placement groups that a scenario lists in a file.
"""
