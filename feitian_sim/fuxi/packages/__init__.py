"""Fuxi's packages: the binaries that workers need, fetched from Pangu or from peer machines.

The mechanism is :mod:`feitian_sim.runtime.packages`. A machine needs a package when its Tubo starts the first worker that
uses it.

- :mod:`.pangu_source`: Pangu as the source of packages.
- :mod:`.settings`: Fuxi's settings for the package caches.
"""
