"""Registers Zhongkui's authority as a subsystem, which runs in every scenario that has Nuwa."""

from feitian_sim.authority import metrics
from feitian_sim.authority.config import ZhongkuiConfig
from feitian_sim.authority.loads.config import KeyRotationLoad
from feitian_sim.runtime.subsystem import LoadKind, Subsystem, every_machine, one_per_rack
from feitian_sim.runtime.summary import SummaryRow, show_if_positive
lazy from feitian_sim.authority import facts, messages
lazy from feitian_sim.authority.invariants import create_invariants
lazy from feitian_sim.authority.loads.key_rotation import KeyRotation
lazy from feitian_sim.authority.wiring import AuthorityCell

ZHONGKUI = Subsystem(
    name="zhongkui",
    config=ZhongkuiConfig,
    description="Keys and capabilities.",
    title="Zhongkui (security)",
    summary=(
        SummaryRow("zhongkui.leaderless_s.max", "Longest time without a leader"),
        show_if_positive("zhongkui.attempts_count", "Attack requests"),
        SummaryRow(
            "zhongkui.unauthorised_count",
            "Successful attacks",
            if_positive=("zhongkui.attempts_count", "zhongkui.unauthorised_count"),
        ),
        show_if_positive("zhongkui.denied_count", "Requests denied"),
    ),
    build=lambda: AuthorityCell,
    facts=lambda: (facts,),
    messages=lambda: (messages,),
    invariants=lambda: create_invariants,
    needs=("nuwa",),
    automatic=True,
    roles={
        "zhongkui.authority": one_per_rack("servers", place=2, has_first_leader=True),
        "zhongkui.agent": every_machine,
    },
    elected=("zhongkui.authority",),
    metrics=metrics.METRICS,
    periods=metrics.LEADERSHIP.list_periods,
    loads=(LoadKind(KeyRotationLoad, lambda: KeyRotation, needs=("nuwa",), disruptive=True),),
)
