"""Bucket requests: create, delete, list, and set versioning."""

from collections.abc import Generator
from typing import Any

from feitian_sim.kernel import Simulation
from feitian_sim.services.oss import messages as m
from feitian_sim.services.oss.errors import (
    BUCKET_ALREADY_EXISTS,
    BUCKET_NOT_EMPTY,
    INVALID_ARGUMENT,
    OPERATION_ABORTED,
    OssError,
)
from feitian_sim.services.oss.index import BUCKETS, CLOSED_NS, Index, decode_bucket, require_closed
from feitian_sim.services.oss.names import check_bucket_name
from feitian_sim.services.ots.errors import OtsError
from feitian_sim.services.ots.messages import CONDITION_FAILED, Condition
from feitian_sim.services.ots.row_requests import REJECTED_BEFORE, RowWrite
from feitian_sim.services.ots.rows import Row


class Buckets:
    """Handles bucket requests for one OSS server process, until it restarts."""

    def __init__(self, sim: Simulation, index: Index) -> None:
        self._sim = sim
        self._index = index

    def create(self, requested: m.CreateBucket) -> Generator[Any, Any, m.Done]:
        """Create a bucket."""
        check_bucket_name(requested.bucket)
        bucket_id = requested.request.name or self._index.allocate_stamp()
        row: Row = {"id": bucket_id, "versioning": requested.versioning, "created": self._sim.now}
        write = RowWrite("put", (requested.bucket,), row, condition=Condition(exists=False))
        try:
            yield from self._index.write_once(BUCKETS, write, requested.request, final=True)
        except OtsError as error:
            if error.code not in (CONDITION_FAILED, REJECTED_BEFORE):
                raise
            raise OssError(BUCKET_ALREADY_EXISTS, f"bucket {requested.bucket} exists already") from None
        return m.Done()

    def delete(self, requested: m.DeleteBucket) -> Generator[Any, Any, m.Done]:
        """Delete an empty bucket. Writes are blocked first, so that none slips in during the emptiness check."""
        bucket = yield from self._index.resolve_bucket(requested.bucket, fresh=True)
        if (yield from self._index.is_empty(bucket)):
            closed_until_ns = self._sim.now + CLOSED_NS
            yield from self._index.close_bucket(bucket, closed_until_ns)
            if (yield from self._index.is_empty(bucket)):
                if self._sim.now > closed_until_ns - CLOSED_NS // 2:
                    raise OssError(OPERATION_ABORTED, f"bucket {requested.bucket} could not be deleted in time")
                closed = require_closed(bucket, closed_until_ns)
                yield from self._index.tables.delete(BUCKETS, (requested.bucket,), closed)
                return m.Done()
            yield from self._index.change_bucket(bucket, {"closed_until": 0})
        raise OssError(BUCKET_NOT_EMPTY, f"bucket {requested.bucket} has objects or uploads")

    def set_versioning(self, requested: m.SetVersioning) -> Generator[Any, Any, m.Done]:
        """Set whether a bucket keeps versions from now on."""
        if not requested.versioning:
            raise OssError(INVALID_ARGUMENT, "versioning is Enabled or Suspended: versions that were kept stay")
        bucket = yield from self._index.resolve_bucket(requested.bucket, fresh=True)
        yield from self._index.change_bucket(bucket, {"versioning": requested.versioning}, requested.request)
        return m.Done()

    def list(self, _: m.ListBuckets) -> Generator[Any, Any, m.BucketsListed]:
        """List the buckets."""
        rows = yield from self._index.tables.scan(BUCKETS, (), ())
        found = [decode_bucket(str(name), row, self._sim.now) for (name,), row in rows]
        return m.BucketsListed(
            tuple([m.BucketInfo(bucket.name, bucket.versioning, bucket.created_ns) for bucket in found])
        )
