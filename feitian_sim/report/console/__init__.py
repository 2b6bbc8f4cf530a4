"""Console: the interactive page for replaying and inspecting a run.

``feitian run`` and ``feitian explore`` write it as one file (:mod:`.page`). ``feitian dayu serve`` serves the same page
while a rollout waits for the operator's approval (:mod:`.server`, :mod:`.gate`).

Python decides what is shown: the views of machines (:mod:`..machine_views`), their leaders (:mod:`.leaders`), the curves
(:mod:`..curves`) and the facts (:mod:`.fact_tables`, :mod:`.annotations`). Their columns are packed into one compressed
block (:mod:`.packing`). The scripts in ``static/`` only draw and search: each file is one part of the page, and
``main.js`` joins them. Plots are drawn as on the report's page (:mod:`..formats.charts`).
"""
