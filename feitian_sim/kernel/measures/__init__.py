"""From facts to results.

:mod:`.tables` collects the facts of a run, and :mod:`.metric` defines how a number is computed from these tables. The
other modules describe intervals, requests, unfinished work and diagnostics in a form that all systems share.
"""
