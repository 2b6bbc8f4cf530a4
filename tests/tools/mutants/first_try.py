"""The first hunt of each published bug: the measure of the checker on bugs that it was not made for.

Language models wrote all the bugs, from reports on other systems, before any was hunted and without a look at the
invariants. For each, the check that a user would run for that part was named beforehand. Each was then hunted once with
that check's own profile, from seed 0, for 200 seeds or 40 CPU seconds. ``Mutant.first_result`` records that hunt. That
the checks find the bugs now says much less, since they were improved with these bugs in view.
"""

from collections import Counter

from tests.tools.mutants.table import PUBLISHED


def format_first_try() -> str:
    """The share that was found at the first try, as a line of the table."""
    counts = Counter(mutant.first_result.outcome for mutant in PUBLISHED if mutant.first_result)
    total = len(PUBLISHED)
    return (
        f"published bugs found at the first try: {counts['found']} of {total} ({100 * counts['found'] / total:.0f} %); "
        f"{counts['missed']} were missed, and the code of {counts['never ran']} never ran"
    )
