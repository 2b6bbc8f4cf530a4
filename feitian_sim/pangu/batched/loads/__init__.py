"""Open ``read`` and ``write`` loads in the batched model, around :mod:`feitian_sim.pangu.batched.requests`.

:mod:`feitian_sim.pangu.batched` defines request, step, leg and row.
"""
