"""Load of invalid requests for ``feitian check``: a tenant sends requests that a service must reject.

The tenant first creates its *fixture*: a few resources such as a table, a bucket or instances. It then sends requests
drawn from the service's list of invalid requests, each with an expected error code. Finally it reads the fixture, which
must be unchanged. A step with an inconclusive result, such as a timeout, is retried. The invariants of
:mod:`feitian_sim.workloads.invalid_requests.invariants` check the answers.

Each service defines its fixture and its requests in its ``loads/invalid_requests.py``, named by
``Subsystem.invalid_requests``.
"""
