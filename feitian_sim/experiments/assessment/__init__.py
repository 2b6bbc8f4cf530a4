"""The one assessment of a storage design, which ``compare --incidents``, ``place``, ``durability`` and the
importers all use.

:mod:`.model` has the results, :func:`.assess.assess` computes them, and :mod:`.table` puts designs side by side.
"""
