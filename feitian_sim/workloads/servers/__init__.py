"""Servers that users write in SimPy, and that their loads start. ``docs/reference/server.md`` is the reference.

:mod:`.server` and :mod:`.client` have the public classes. :mod:`.hosting` runs a server on a ``ServerProcess``.
"""
