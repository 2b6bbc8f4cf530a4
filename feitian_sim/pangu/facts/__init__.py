"""The facts that Pangu emits, from which its metrics, figures and invariants are computed.

:mod:`.core` has the facts of files, chunks and repair, :mod:`.moves` those of rebalancing, and :mod:`.stripes` those of
erasure coding. The facts of :mod:`.trace` exist only for invariants, and are not part of digests.
"""
