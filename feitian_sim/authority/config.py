"""Zhongkui's scenario configuration: the lifetime of capabilities and the cost of checking them."""

from typing import Annotated

from pydantic import Field, model_validator

from feitian_sim.hardware.location import FirstLeader
from feitian_sim.kernel import Duration, StrictModel, mark_as_text
from feitian_sim.kernel.settings.knobs import Times
from feitian_sim.kernel.settings.marks import Acts, Basis, Recovery, WaitsWith


class ZhongkuiConfig(StrictModel):
    """Settings of the authorization service: its servers, key and capability lifetimes, and CPU costs."""

    servers: int = Field(
        default=3,
        ge=1,
        le=9,
        description="Processes of the authority, one of which serves; default 3. Source: as many as Pangu's masters, so "
        "that two may be down.",
    )
    first_leader: FirstLeader = None
    session: Annotated[Duration, Acts.DELAY, WaitsWith("renewals")] = Field(
        default=mark_as_text("6s"),
        gt=0,
        description="Session timeout after which another authority process is elected, in time units; default 6s. "
        "Source: as for Pangu's masters.",
    )
    lifetime: Annotated[Duration, Recovery.INDEPENDENT] = Field(
        default=mark_as_text("7d"),
        gt=0,
        description="Lifetime of a capability from its issue, in time units; default 7d. Source: HDFS' delegation "
        "tokens (dfs.namenode.delegation.token.max-lifetime).",
    )
    renew_before: Annotated[Duration, Recovery.INDEPENDENT] = Field(
        default=mark_as_text("1d"),
        gt=0,
        description="A process renews its capabilities this long before they expire, in time units; default 1d. "
        "Source: the renewal interval of HDFS' delegation tokens, so that an authority may be down for hours.",
    )
    overlap: Annotated[Duration, Recovery.INDEPENDENT] = Field(
        default=mark_as_text("14d"),
        gt=0,
        description="How long the signatures of a replaced key stay valid, in time units; default 14d. Source: two "
        "lifetimes, so that every holder has renewed by then.",
    )
    skew: Annotated[Duration, Recovery.INDEPENDENT] = Field(
        default=mark_as_text("5s"),
        description="By how much clocks may differ without a capability being rejected, in time units; default 5s. "
        "Source: above what NTP keeps in a data centre; Kerberos allows 5 minutes.",
    )
    verify_cpu: Annotated[Duration, Times(2, 8), Acts.COST, Basis.MEASURED] = Field(
        default=mark_as_text("120us"),
        description="CPU time to verify one signature, in time units; default 120us. Source: 273,364 cycles for "
        "one Ed25519 signature (Bernstein et al., CHES 2011, single verification) at 2.3 GHz.",
    )
    sign_cpu: Annotated[Duration, Times(4, 16), Acts.COST, Basis.MEASURED] = Field(
        default=mark_as_text("38us"),
        description="CPU time to make one signature, in time units; default 38us. Source: 87,548 cycles (CHES "
        "2011) at 2.3 GHz.",
    )
    check_cpu: Annotated[Duration, Times(4, 16), Acts.COST] = Field(
        default=mark_as_text("1us"),
        description="CPU time to look up a cached capability and match its patterns, in time units; default 1us. "
        "Source: a hash look-up and a few string comparisons.",
    )

    @model_validator(mode="after")
    def _check_durations(self) -> ZhongkuiConfig:
        if self.renew_before >= self.lifetime:
            raise ValueError(
                "renew_before must be below lifetime: a capability would have to be renewed before its issue"
            )
        if self.overlap < self.lifetime:
            raise ValueError(
                "overlap must be at least lifetime: what was signed with a replaced key would be void before its holder "
                "renews it"
            )
        return self
