"""Surveys: properties of a placement, computed from the replica locations without a simulation.

:mod:`.layout` holds the replica locations. :mod:`.bursts` computes the data loss from simultaneous failures.
:mod:`.measures` computes the balance, the data loss from a failed rack or power domain, the data moved by growth, and the
cluster's cost. :mod:`.capacity` estimates the usable capacity with full disks. :mod:`.survey` combines the results. A
policy is evaluated only by the layout that it produces.
"""
