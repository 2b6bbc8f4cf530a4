"""The size limits of Pangu's records, for the lint rules of the loads and services that write them."""

from __future__ import annotations

from dataclasses import replace

from feitian_sim.kernel import Distribution
from feitian_sim.kernel.units import rounded_size
from feitian_sim.kuafu.messages import SMALL_MESSAGE_BYTES
from feitian_sim.pangu.config import PanguConfig
from feitian_sim.runtime.lint import KeyPath, LintContext
from feitian_sim.runtime.size_lint import SizeLimit, message_limit


def has_size_limits(draft: LintContext, *sections: str) -> bool:
    """Whether size limits can be checked: the config sections are valid and Pangu's model is not ``batched``."""
    pangu = draft.config(PanguConfig)
    is_batched = pangu is not None and pangu.model == "batched"
    return not is_batched and draft.is_valid(*((name,) for name in ("kuafu", "pangu", *sections)))


def file_record_limit(draft: LintContext, path: KeyPath, what: str, size: int | Distribution) -> SizeLimit:
    """Return the size limit of a record in an ordinary file: one chunk."""
    pangu = draft.config(PanguConfig)
    assert pangu is not None
    chunk_bytes = pangu.chunk_size
    reason = f"it must fit into one chunk, and pangu.chunk_size is {rounded_size(chunk_bytes)}"
    return SizeLimit(path, what, size, chunk_bytes, reason)


def log_record_limit(draft: LintContext, path: KeyPath, what: str, size: int | Distribution) -> SizeLimit:
    """Return the size limit of a log record: a quarter of a chunk or one message, whichever is smaller."""
    chunk = file_record_limit(draft, path, what, size)
    reason = f"a log record may fill a quarter of a chunk, and pangu.chunk_size is {rounded_size(chunk.max_bytes)}"
    quarter = replace(chunk, max_bytes=chunk.max_bytes // 4, reason=reason)
    return min(quarter, message_limit(draft, path, what, size, SMALL_MESSAGE_BYTES), key=lambda limit: limit.max_bytes)
