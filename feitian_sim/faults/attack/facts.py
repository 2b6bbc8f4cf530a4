"""Facts of the ``attack`` load."""

from feitian_sim.kernel import Fact, fact


@fact("zhongkui.attempt")
class AttackAttempt(Fact):
    """A compromised machine made an attempt on a target; ``rejected`` is the reason, empty if the attempt succeeded."""

    load: str
    attempt: str
    target: str
    rejected: str
