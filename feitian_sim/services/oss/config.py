"""Configuration of OSS: the section ``oss:`` of a scenario."""

from typing import Annotated

from pydantic import Field, model_validator

from feitian_sim.kernel import Bandwidth, Duration, Ratio, Size, StrictModel, mark_as_text
from feitian_sim.kernel.settings.knobs import Cost, Interval, OneOf, Threshold, Times
from feitian_sim.kernel.settings.marks import Acts, Basis, Recovery, WaitsWith
from feitian_sim.kuafu.client_policy import create_client_field
from feitian_sim.runtime.admission import FEW_THREADS, HandlerAdmissionConfig
from feitian_sim.services.common.requests import RequestPolicyConfig


class SpaceConfig(StrictModel):
    """Reclamation of the space of deleted objects."""

    rewrite_threshold: Annotated[Ratio, OneOf("25%", "90%")] = Field(
        default=mark_as_text("50%"),
        ge=0,
        le=1,
        description="Rewrite threshold: a shared file in which less than this share of the bytes belongs to objects is "
        "rewritten and deleted (ratio); default 50%. Source: own assumption: at most twice the space is used, and a byte "
        "that lives is moved once for each that comes back.",
    )
    count_every: Annotated[Duration, Interval(), WaitsWith("object-deletion")] = Field(
        default=mark_as_text("10s"),
        gt=0,
        description="Interval at which a server writes down how much it has deleted in shared files, in time units; "
        "default 10s. Source: own assumption; a server that dies forgets what it has not written down.",
    )
    collect_every: Annotated[Duration, Interval(), WaitsWith("object-deletion")] = Field(
        default=mark_as_text("1m"),
        gt=0,
        description="Interval at which a server checks for what failed uploads and dead servers have left, in time "
        "units; default 1m. Source: own assumption.",
    )
    collect_after: Annotated[Duration, WaitsWith("object-deletion")] = Field(
        default=mark_as_text("15m"),
        gt=0,
        description="Age at which something unfinished counts as failed, in time units; default 15m. A write that takes "
        "almost as long is given up. Source: own assumption, above pangu.client.deadline.",
    )
    abort_uploads_after: Annotated[Duration, Recovery.INDEPENDENT] = Field(
        default=mark_as_text("7d"),
        gt=0,
        description="Age at which a multipart upload that is not completed is aborted, in time units; default 7d. "
        "Source: the usual AbortMultipartUpload rule of a bucket's life cycle.",
    )


class OssClientConfig(RequestPolicyConfig):
    """Configuration of the clients of OSS."""

    is_checked_giving_up = True

    attempt_timeout: Annotated[Duration | None, OneOf("700ms", "1s")] = create_client_field(
        "attempt_timeout", None, "gRPC proposal A6"
    )
    backoff_max: Annotated[Duration, Recovery.WAITS] = create_client_field(
        "backoff_max", "5s", "own assumption: about the session timeout of a server"
    )
    part: Annotated[Size, Threshold("100KiB", "1MiB")] = Field(
        default=mark_as_text("8MiB"),
        gt=0,
        description="Part size: larger objects are uploaded and downloaded in parts of this size, in size units; default "
        "8MiB. Source: multipart_chunksize of the AWS command line.",
    )
    parallel: Annotated[int, OneOf(1, 2, 16), Acts.CAPACITY] = Field(
        default=4,
        ge=1,
        description="Parts of one object in flight at once (count); default 4. Source: own assumption; the AWS command "
        "line has 10 requests for all its objects.",
    )


class OssConfig(StrictModel):
    """The object store."""

    servers: Annotated[int, Acts.CAPACITY] = Field(
        default=4,
        ge=1,
        description="Servers, spread over zones and racks (count); default 4. Source: chosen; they "
        "keep nothing, so any number serves.",
    )
    session: Annotated[Duration, Acts.DELAY, Recovery.WAITS] = Field(
        default=mark_as_text("6s"),
        gt=0,
        description="Session timeout: a server that was silent for so long is no longer found by its clients, in time "
        "units; default 6s. Source: as for Pangu's masters.",
    )
    small: Annotated[Size, Threshold("1KiB", "1MiB")] = Field(
        default=mark_as_text("1MiB"),
        description="Largest size of small objects, which share files of Pangu, in size units; default 1MiB. Larger ones "
        "have their own. Source: own assumption: below it, the requests to Pangu's master for a file take longer than "
        "the bytes.",
    )
    shared_file: Annotated[Size, Threshold("64KiB", "1MiB")] = Field(
        default=mark_as_text("256MiB"),
        gt=0,
        description="Size at which a server starts another shared file, in size units; default 256MiB. What is "
        "deleted in the one that it writes comes back when that is closed: full, or after about half of "
        "space.collect_after. Source: own assumption: four chunks, which are read and rewritten in seconds.",
    )
    block: Annotated[Size, Threshold("16KiB", "1MiB")] = Field(
        default=mark_as_text("1MiB"),
        gt=0,
        description="Block size of larger objects, whose blocks are read whole, in size units; default 1MiB. "
        "Source: own assumption: a disk reads it in about the time of a seek.",
    )
    min_part_size: Size = Field(
        default=mark_as_text("100KiB"),
        description="Minimum size of every part of a multipart upload but the last, in size units; default 100KiB. "
        "Source: the limits of the real service.",
    )
    request_cpu: Annotated[Duration, Cost()] = Field(
        default=mark_as_text("200us"),
        description="CPU time of a server for a request beside its content, in time units; default 200us. Source: "
        "own assumption: a request in HTTP with its signature, a few times that of one of Kuafu.",
    )
    digest_rate: Annotated[Bandwidth, Times(0.05, 0.25), Basis.MEASURED] = Field(
        default=mark_as_text("600MB/s"),
        gt=0,
        description="Speed at which one core computes the entity tag of what is written, in bytes per time; default "
        "600MB/s. Source: MD5 by openssl speed on cores of about 3 GHz.",
    )
    bucket_cache_ttl: Annotated[Duration, Times(0.25, 0.5), Recovery.WAITS] = Field(
        default=mark_as_text("2s"),
        gt=0,
        description="TTL of a server's cached bucket metadata, in time units; default 2s. Deleting a bucket "
        "takes so long. While the refresh gets no answer, a GET or HEAD that finds its object uses the expired copy. "
        "Source: own assumption.",
    )
    space: SpaceConfig = Field(default_factory=SpaceConfig, description="Reclamation of the space of deleted objects.")
    admission: Annotated[HandlerAdmissionConfig | None, OneOf(*FEW_THREADS)] = Field(
        default=None,
        description="Admission control of each server. "
        "Rejected requests get ServiceUnavailable. Default: none, every request starts on arrival.",
    )
    client: OssClientConfig = Field(
        default_factory=OssClientConfig, description="Deadline, retries and parts of clients."
    )

    @model_validator(mode="after")
    def _check_size_limits(self) -> OssConfig:
        if self.small > self.shared_file:
            raise ValueError("small must not be above shared_file: an object lies in one file")
        if self.client.part < self.min_part_size:
            raise ValueError("client.part must not be below min_part_size: no part of an upload would be taken")
        return self
