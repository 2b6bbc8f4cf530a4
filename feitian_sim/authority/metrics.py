"""Metrics of Zhongkui, computed from its facts."""

from feitian_sim.kernel.measures.metric import Metric, total
from feitian_sim.runtime.leaderless import Leadership

_TOTALS = "zhongkui.totals"

LEADERSHIP = Leadership(system="zhongkui", title="Zhongkui", services=("zhongkui",))

METRICS: tuple[Metric, ...] = (
    Metric(
        "zhongkui.checked_count",
        "",
        "Calls and notes that servers checked (zhongkui.totals).",
        total(_TOTALS, "checked"),
        label="authorisation checks",
        category="total",
        measured_with=(_TOTALS,),
    ),
    Metric(
        "zhongkui.denied_count",
        "",
        "Calls and notes that servers denied, each with its reason in zhongkui.denied (zhongkui.totals).",
        total(_TOTALS, "denied"),
        label="denied requests",
        category="failure",
        measured_with=(_TOTALS,),
    ),
    Metric(
        "zhongkui.verified_count",
        "",
        "Signatures of capabilities that servers verified: each once on each machine, at first sight (zhongkui.totals).",
        total(_TOTALS, "verified"),
        label="capability signatures verified",
        category="total",
        measured_with=(_TOTALS,),
    ),
    Metric(
        "zhongkui.cpu_s",
        "s",
        "CPU time that servers and callers spent on signatures and checks (zhongkui.totals).",
        total(_TOTALS, "cpu_s"),
        label="CPU time for authorisation",
        category="total",
        measured_with=(_TOTALS,),
        better="lower",
    ),
    LEADERSHIP.create_metric(),
)
