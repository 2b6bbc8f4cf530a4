"""Durability: estimates how often and how much data is lost, even if losses are too rare to simulate directly.

Three methods estimate the same :class:`.estimates.Losses`:

- *Plain simulation* counts the losses of simulated years. It works where losses are likely.
- *Counting* (:mod:`.counting`) multiplies the rate of incidents by the probability of a loss, which is counted over the
  placement table (:mod:`.table`).
- *Balanced failure biasing* (:mod:`.cycles`) follows single groups from their first failure until they are fully
  repaired, with further failures made likely, and weighs each cycle by its likelihood ratio.

The last two take the faults of the scenario as :mod:`.sources`, and repair times as :mod:`.waits`, which are measured in
the simulation. :mod:`.blocked` adds the losses while repairs have no target and wait for a replacement. :mod:`.incidents`
counts how many groups are lost together. :mod:`.verdict` checks the methods against each other and against closed forms,
and rejects unreliable results.

A *group* is the replicas of a chunk or the fragments of a stripe. An *incident* is a failure that destroys any data.
Times are seconds. The package is pure: it has no clock and uses only the random streams passed to it.
"""
