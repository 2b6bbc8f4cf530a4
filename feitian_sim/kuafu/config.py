"""Scenario configuration for Kuafu, the RPC layer."""

from typing import Annotated

from pydantic import Field, model_validator

from feitian_sim.hardware.config import ClusterConfig
from feitian_sim.kernel import Duration, Size, StrictModel, mark_as_text
from feitian_sim.kernel.settings.knobs import IfDefault, Interval, Threshold, Times
from feitian_sim.kernel.settings.marks import Acts, Recovery
from feitian_sim.kuafu.client_policy import ClientPolicyConfig, Jitter, create_client_field


class RetryConfig(ClientPolicyConfig):
    """The client policy of calls to services."""

    attempts: int | None = create_client_field(
        "attempts", 4, "the example of gRPC's retry design (proposal A6), whose implementations allow 5"
    )
    jitter: Jitter = create_client_field(
        "jitter", "full", "gRPC proposal A6; Brooker, Exponential Backoff and Jitter, AWS 2015"
    )


class KuafuConfig(StrictModel):
    """Costs and limits of proxies, connections and calls."""

    proxies: bool = Field(
        default=True,
        description="Whether the processes of a machine share one proxy, and so one connection to each other machine; "
        "false: each pair of processes has its own; default true. Source: the platform's design.",
    )
    threads: Annotated[int | None, Acts.CAPACITY] = Field(
        default=None,
        ge=1,
        description="Threads that receive, and threads that send, a machine's messages (count); at most its cores. "
        "Default: half of its cores. Source: own assumption; RPC libraries size their pools by the cores, and the "
        "servers need the other half.",
    )
    threads_per_disk: Annotated[int | None, IfDefault(1, 3), Acts.CAPACITY] = Field(
        default=None,
        ge=1,
        description="threads for each disk of a machine (count), where a server runs one daemon for each; default: see "
        "threads, which wins. Source: ms_async_op_threads of Ceph, 3 for each OSD.",
    )
    cpu_per_message: Annotated[Duration, Times(2, 5), Acts.COST] = Field(
        default=mark_as_text("20us"),
        description="CPU time to receive one message (interrupt, copy, decode, dispatch), by a thread of the "
        "proxy, in time units; default 20us. Source: about 20 us of one core for a small RPC over kernel TCP, the order "
        "found by published profiles of data-centre RPC stacks.",
    )
    send_cpu: Annotated[Duration, Times(2, 10), Acts.COST] = Field(
        default=mark_as_text("5us"),
        description="CPU time to send one message (encode, system call), by a thread of the proxy, in time "
        "units; default 5us. Source: a quarter of receiving, as in profiles of kernel TCP, where no interrupt is taken.",
    )
    socket: Annotated[Duration, Acts.COST] = Field(
        default=mark_as_text("5us"),
        description="From a process to its machine's proxy or back over a Unix socket, in time units; default 5us. "
        "Source: the order of lmbench's AF_UNIX latency (McVoy and Staelin, USENIX 1996) on today's machines.",
    )
    window: Annotated[Size, Times(0.25, 0.5, 2), Acts.CAPACITY] = Field(
        default=mark_as_text("4MiB"),
        gt=0,
        description="Bytes of one method's messages that one side of a connection may have sent and not been answered, "
        "in size units; default 4MiB. Source: the usual largest TCP window of Linux (net.ipv4.tcp_wmem).",
    )
    inbox: Annotated[Size, Times(0.25, 0.5, 2), Acts.CAPACITY] = Field(
        default=mark_as_text("16MiB"),
        gt=0,
        description="Bytes of one method's requests that a process holds unanswered before its proxy keeps the others "
        "back, in size units; default 16MiB. Source: four connections' windows.",
    )
    quantum: Annotated[Size, Times(0.25, 4)] = Field(
        default=mark_as_text("4KiB"),
        gt=0,
        description="Bytes that each sender's turn adds where several wait for one window, in size units; default 4KiB. "
        "Source: above most messages, so that a turn sends one (Shreedhar and Varghese, SIGCOMM 1995).",
    )
    bulk_above: Annotated[Size, Threshold("4KiB", "256KiB")] = Field(
        default=mark_as_text("256KiB"),
        gt=0,
        description="Messages above this go as bulk flows beside the windows, in size units; default 256KiB. Source: "
        "two milliseconds of a 1 Gbit/s NIC, the longest that a small message should wait behind another.",
    )
    max_message_size: Size = Field(
        default=mark_as_text("64MiB"),
        gt=0,
        description="A message above this is rejected at its sender, in size units; default 64MiB. Source: a chunk of "
        "Pangu, which goes in pieces or as a flow of its own.",
    )
    idle: Annotated[Duration, Interval(), Recovery.INDEPENDENT] = Field(
        default=mark_as_text("5m"),
        gt=0,
        description="A connection that is idle for this long is closed, in time units; default 5m. Source: the "
        "usual idle timeout of RPC proxies (Envoy's is an hour, gRPC's servers' often minutes).",
    )
    guard_inline: Duration = Field(
        default=mark_as_text("5us"),
        description="A check that takes no longer than this is part of taking a message in; a longer one waits for a "
        "core, in time units; default 5us. Source: above looking up a known capability, below verifying one.",
    )
    retransmit: Annotated[Duration, Times(0.5, 2), Acts.DELAY] = Field(
        default=mark_as_text("200ms"),
        gt=0,
        description="A lost message that no later one reveals is sent again after this, then after twice as long and so "
        "on, in time units; default 200ms. Source: the shortest retransmission timeout of Linux's TCP.",
    )
    retry: RetryConfig = Field(default_factory=RetryConfig, description="How failed calls to services are sent again.")
    keepalive: Annotated[Duration, Times(0.75), Acts.DELAY, Recovery.WAITS_IF_RAISED] = Field(
        default=mark_as_text("6s"),
        description="How long a peer may be unreachable before its calls end with a reset, in time units; "
        "default 6s. Source: chosen as a data-centre setting of TCP_USER_TIMEOUT: above the silence of an election, "
        "below what a service may pause; the general default of hours suits no service that must fail over.",
    )

    @model_validator(mode="after")
    def _check_consistency(self) -> KuafuConfig:
        if self.bulk_above > self.max_message_size:
            raise ValueError("bulk_above must not exceed max_message_size: no message could be above it")
        return self

    def derive_defaults(self, cluster: ClusterConfig) -> dict[str, object]:
        """See :mod:`feitian_sim.kernel.settings.marks`."""
        counts = {self.count_threads(kind.machine.cores, kind.machine.disk_count) for kind in cluster.inventory.kinds}
        return {"threads": counts.pop()} if len(counts) == 1 and self.threads_per_disk is None else {}

    def count_threads(self, cores: int, disks: int) -> int:
        """Return the proxy's threads for each direction on a machine with this many cores and disks."""
        return min(cores, self.threads or (self.threads_per_disk or 0) * disks or max(1, cores // 2))
