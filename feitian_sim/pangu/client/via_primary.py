"""The client's side of calls that a primary forwards (``pangu.client.via_primary``)."""

from collections.abc import Generator
from typing import Any

from feitian_sim.kuafu import Endpoint
from feitian_sim.pangu.client.retry import RetryState
from feitian_sim.pangu.messages.stripes import ForwardReads, ForwardWrites, PiecesForwarded

#: The client waits so much longer for a primary than that waits for a secondary, so that it blames the right one.
_PRIMARY_MARGIN = 1 / 8


def extend_for_primary(timeout_ns: int) -> int:
    """Return the timeout of a call to a primary that waits up to ``timeout_ns`` for each other server."""
    return int(timeout_ns * (1 + _PRIMARY_MARGIN))


def query_primary(
    endpoint: Endpoint, address: str, request: ForwardReads | ForwardWrites, timeout_ns: int, retry: RetryState
) -> Generator[Any, Any, dict[int, Any]]:
    """Return the reply or the ``CallError`` of each piece. Raises CallFailed if the primary itself fails."""
    max_ns = extend_for_primary(timeout_ns)
    reply: PiecesForwarded = yield retry.limit_wait(
        endpoint.query(address, request, retry.compute_timeout_ns(max_ns)), max_ns
    )
    return dict(reply.replies)
