"""The risk engine: how likely a layout is to lose data, and how much, even if losses are too rare to simulate.

``feitian assess``, ``feitian durability`` and the metrics of a run all call it. A *group* is the replicas of a chunk or
the fragments of a stripe. An *incident* is a failure that destroys any data. Times are seconds. The package has no
clock, and uses only the random streams passed to it.

All estimates share these parts:

- :mod:`.layout`: the server or disk of every piece, and what a set of failed devices destroys.
- :mod:`.sampler`: draws simultaneous failures that lose data, and estimates their probability.
- :mod:`.unseen`: extrapolates from weighted rows to the whole dataset.
- :mod:`.estimates`: values with confidence intervals.

*Failures at one time, before any repair.* :mod:`.survey` gathers these measures, and :mod:`.metrics` reads them in a run.

- :mod:`.bursts`: random servers fail, a given number or after a power outage. :mod:`.cuts` counts the fatal sets.
- :mod:`.domain_losses`: whole racks or other domains fail, counted exactly.
- :mod:`.levels`: the failures that leave data readable and writable, by :mod:`.hierarchy` and :mod:`.peering`.
- :mod:`.measures`: the balance of a layout, and the data that a change of the cluster moves.

*Failures and repairs over a horizon.* The faults of a scenario are :mod:`.sources`, and repair times are :mod:`.waits`,
which probes measure in the simulation (:mod:`.probe_rows`). The settings are in :mod:`.config`.

- :mod:`.counting` multiplies the rate of failures by the probability of a loss, which is counted over the layout.
- :mod:`.cycles` is balanced failure biasing. It follows single groups, with further failures made likely.
- :mod:`.incidents` counts for both how many groups are lost together.
- :mod:`.blocked` and :mod:`.displaced` add the losses while repairs have no target, or cannot keep the pieces apart.
- :mod:`.verdict` rejects the results that the other methods, plain simulation or :mod:`.markov` contradict.
"""
