"""Error codes in the answers of masters and chunk servers."""

from feitian_sim.pangu.messages.blocks import BlocksRefused
from feitian_sim.pangu.messages.chunks import AppendRefused, PullRefused, WriteRefused
from feitian_sim.pangu.messages.master import CloneFailed, Failed


def list_error_codes(answer: object) -> tuple[str, ...]:
    """The error code of an answer that rejects a request, or the name of its class if it has no code."""
    if isinstance(answer, Failed) and answer.code:
        return (answer.code,)
    rejects = isinstance(answer, (Failed, WriteRefused, AppendRefused, PullRefused, BlocksRefused, CloneFailed))
    return (type(answer).__name__,) if rejects else ()
