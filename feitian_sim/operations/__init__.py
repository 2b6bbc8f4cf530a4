"""Planned operations: an operator adds, drains or decommissions machines at times set in the scenario.

Unlike faults, operations are requests, and the platform may take time to complete them. A decommissioned machine is
switched off when the file system reports that its data is no longer needed. A machine whose first operation is
``machine-add`` is switched off and empty until then.
"""
