"""The "answer" of a run: the key findings at the top of the terminal summary and the report.

:mod:`.answer` computes the findings from the facts and stores them in ``summary.json``. :mod:`.timeline` and
:mod:`.phases` reconstruct an incident from the facts, and :mod:`.requests` collects the requests of each load.
:mod:`feitian_sim.report.kinds.run` presents the findings.
"""
