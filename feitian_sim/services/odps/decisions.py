"""ODPS's decisions in the summary of a run: failed statements, and the plans of queries."""

from collections.abc import Iterator

from feitian_sim.kernel.measures.metric import Tables, select_rows
from feitian_sim.kernel.measures.phrases import format_list
from feitian_sim.runtime.decisions import Action


def describe_decisions(tables: Tables) -> Iterator[Action | str]:
    """Yield an action for each error code, then a sentence for each plan that statements first got."""
    sent = [tables.read_column("odps.statement_sent", name).tolist() for name in ("query", "load", "name")]
    has_one_load = len(set(sent[1])) == 1

    def format_label(load: str, name: str) -> str:
        return name if has_one_load or load == name else f"{load}/{name}"

    labels = {query: format_label(load, name) for query, load, name in zip(*sent, strict=True)}
    for code in dict.fromkeys(tables.read_column("odps.statement_failed", "code").tolist()):
        failed = select_rows(tables.columns("odps.statement_failed"), code=code)
        queries = list(map(format_label, failed["load"], failed["name"], strict=True))
        names = format_list(dict.fromkeys(queries))
        times = f" {len(queries):,} times, first" if len(queries) > 1 else ""
        text = f"fails {names}{times} with {code}: {failed['text'][0]}"
        yield Action(text, float(failed["time_s"][0]), float(failed["time_s"][-1]))
    first_plans: dict[str, str] = {}
    for query, plan in tables.lookup("odps.query_started", "query", "plan").items():
        if plan and query in labels:
            first_plans.setdefault(labels[query], plan)
    for plan in dict.fromkeys(first_plans.values()):
        yield f"{format_list(label for label in first_plans if first_plans[label] == plan)}: {plan}"
