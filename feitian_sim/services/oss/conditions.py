"""Precondition checks for conditional requests (RFC 9110, section 13). Pure."""

from feitian_sim.services.oss.errors import NOT_MODIFIED, PRECONDITION_FAILED, OssError
from feitian_sim.services.oss.messages import Conditions
from feitian_sim.services.oss.object_rows import Version


def check_to_write(conditions: Conditions | None, current: Version | None) -> None:
    """Raise :class:`OssError` if a write's preconditions fail. ``current``: the newest version, if any."""
    if conditions is None:
        return
    is_another = conditions.if_match and not _matches(conditions.if_match, current)
    if is_another or (conditions.if_none_match and _matches(conditions.if_none_match, current)):
        raise OssError(PRECONDITION_FAILED, "the object is not as the conditions say")


def check_to_read(conditions: Conditions | None, found: Version) -> None:
    """Raise :class:`OssError` if a read's preconditions fail, or if the client's copy is up to date."""
    if conditions is None:
        return
    unmodified_since_ns, modified_since_ns = conditions.if_unmodified_since_ns, conditions.if_modified_since_ns
    if conditions.if_match:
        if not _matches(conditions.if_match, found):
            raise OssError(PRECONDITION_FAILED, "the object is another one")
    elif unmodified_since_ns is not None and found.created_ns > unmodified_since_ns:
        raise OssError(PRECONDITION_FAILED, "the object was written later")
    if conditions.if_none_match:
        if _matches(conditions.if_none_match, found):
            raise OssError(NOT_MODIFIED)
    elif modified_since_ns is not None and found.created_ns <= modified_since_ns:
        raise OssError(NOT_MODIFIED)


def _matches(etag: str, found: Version | None) -> bool:
    return found is not None and etag in ("*", found.etag)
