"""The table of all chunks or stripes: where their pieces are, and how it is filled, damaged and weighted.

:mod:`feitian_sim.pangu.batched` defines group, piece and row.
"""
