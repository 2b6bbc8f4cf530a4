"""The replicated log's part of the scenario: consensus settings and CPU costs."""

from typing import Annotated, Any

from pydantic import Field

from feitian_sim.kernel import Duration, mark_as_text
from feitian_sim.kernel.settings.knobs import Cost, OneOf
from feitian_sim.kernel.settings.marks import Acts, Basis
from feitian_sim.paxos import PaxosConfig


class ReplogConfig(PaxosConfig):
    """Configuration of one replicated log."""

    quorums: str | dict[str, Any] = Field(
        default="majority",
        description="Which sets of members elect a leader and commit an entry: majority, file.py:Class, or "
        "{kind: file.py:Class, ...options}; default majority. Source: Lamport, Paxos Made Simple, 2001.",
    )
    detects_exit: Annotated[bool, OneOf(True)] = Field(
        default=False,
        description="Whether members skip election_timeout if the leader's process ends while its machine runs, and so "
        "closes its connections; default false. Source: etcd 3.4 waits for the timeout, and ZooKeeper 3.8 does not, as "
        "measured on the testbed.",
    )
    elide: bool = Field(
        default=True,
        description="Whether heartbeats of an idle group that cannot be missed take no events; default true. Source: "
        "design rule 5.",
    )
    nvram: bool = Field(
        default=False,
        description="Whether records go to a fast device of their own, so that a sync takes 0.1 ms and no time of the "
        "machine's log disk. They are still lost with that disk. Default false. Source: set by the experiment.",
    )
    propose_cpu: Annotated[Duration, Cost()] = Field(
        default=mark_as_text("10us"),
        description="CPU time of the leader for each command, excluding messages, in time units; default 10us. "
        "Source: the order of ZooKeeper's leader, ATC 2010, sec. 5.1: 21,000 writes a second with 3 servers.",
    )
    send_cpu: Annotated[Duration, Cost()] = Field(
        default=mark_as_text("1us"),
        description="CPU time of the leader for each command and other member, in time units; default 1us. Source: "
        "copying a kilobyte and a system call's share of a batch.",
    )
    accept_cpu: Annotated[Duration, Cost()] = Field(
        default=mark_as_text("5us"),
        description="CPU time of a member for each command that it receives, in time units; default 5us. Source: "
        "decoding, checking and copying a kilobyte; half of the leader's work.",
    )
    replay_cpu: Annotated[Duration, Cost()] = Field(
        default=mark_as_text("10us"),
        description="CPU time for each command of the log at a restart, in time units; default 10us. Source: GFS, "
        "SOSP 2003, sec. 6.2.6: some seconds for a few hundred thousand records.",
    )
    load_cpu: Annotated[Duration, Acts.COST, Basis.MEASURED] = Field(
        default=mark_as_text("2us"),
        description="CPU time for each object of a snapshot or of preloaded state that a member loads, in time units; "
        "default 2us. Source: HDFS-13700: 1,210 s for 500 million files and blocks, less the time to read their 22 GB.",
    )
