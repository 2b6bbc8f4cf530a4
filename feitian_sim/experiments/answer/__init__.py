"""The answer of a run: what the terminal summary and the report open with.

:mod:`.answer` computes it from the facts and stores it in ``summary.json``. :mod:`.timeline` and :mod:`.phases` read an
incident from the facts, :mod:`.requests` the requests of each load. :mod:`.text` formats it for both readers.
"""
