"""The one sentence that states a metric of several variants, without a judgement."""

from collections.abc import Mapping

from feitian_sim.kernel.measures.phrases import capitalize, join_words
from feitian_sim.kernel.number_format import format_alternatives


def describe_values(label: str, unit: str, values: Mapping[str, float | None]) -> str:
    """Return ``Label: A with FIRST; from B (NAME) to C (NAME) with the others.``

    ``values`` is by the name of the variant, the baseline first, in base units; None where a variant has no value.
    """
    known = {name: value for name, value in values.items() if value is not None}
    if not known:
        return f"{capitalize(label)}: no variant has a value."
    texts = dict(zip(known, format_alternatives(list(known.values()), unit), strict=True))
    first, *others = known
    clauses = [f"{texts[first]} with {first}" if len(values) > 1 else texts[first]]
    if others:
        lowest = min(others, key=known.__getitem__)
        highest = max(others, key=known.__getitem__)
        if len(known) == len(values) and len(set(texts.values())) == 1:
            clauses = [f"{texts[first]} with every variant"]
        elif texts[lowest] == texts[highest]:
            clauses.append(f"{texts[lowest]} with {lowest if len(others) == 1 else 'the others'}")
        else:
            clauses.append(f"from {texts[lowest]} ({lowest}) to {texts[highest]} ({highest}) with the others")
    if missing := [name for name in values if name not in known]:
        clauses.append(f"no value with {join_words(missing)}")
    return f"{capitalize(label)}: {'; '.join(clauses)}."
