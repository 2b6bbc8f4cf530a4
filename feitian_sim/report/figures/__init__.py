"""The figures of results.

:mod:`.run` has the figures of one run, and :mod:`.study` has those of several variants. Both are built from the panels,
axes and styles of :mod:`.drawing`.
"""
