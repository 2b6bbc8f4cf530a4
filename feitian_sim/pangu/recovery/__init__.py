"""The rules of repair and backfill that the explicit and the batched model share.

They decide what is copied after a failure or a change of the cluster, and why a copy waits. The code that executes the
copies is in :mod:`feitian_sim.pangu.master` and :mod:`feitian_sim.pangu.batched`.
"""
