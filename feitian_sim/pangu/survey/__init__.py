"""Surveys: properties of a placement, counted from where the replicas lie, without simulating anything.

:mod:`.layout` is the placement; :mod:`.bursts` counts what simultaneous failures would destroy; :mod:`.measures` counts
how evenly data lies, what the loss of a rack or a power domain would destroy, what growth would move, and what the
cluster costs. :mod:`.capacity` finds how much the cluster holds with full disks. :mod:`.survey` puts them together. A
policy is evaluated only by the layout that it makes.
"""
