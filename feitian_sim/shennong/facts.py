"""Facts of Shennong: rules, alarms, subscriptions, diagnoses, and what monitoring costs."""

from feitian_sim.kernel import Fact, fact


@fact("shennong.watched")
class Watched(Fact):
    """An alarm rule is active from the start of the run.

    ``detects`` lists the fault kinds that it should detect, comma-separated. ``rule_kind`` and ``limit`` are as in the
    scenario. ``scope`` is the level (machine, rack or role) at which it groups monitored entities, or empty.
    ``window_ns`` is the time over which the monitor aggregates samples; 0 if it evaluates each message by itself.
    """

    rule: str
    metric: str
    detects: str
    rule_kind: str
    scope: str
    limit: float
    period_ns: int
    forget_ns: int
    window_ns: int = 0


@fact("shennong.alarm_fired")
class AlarmFired(Fact):
    """An alarm was raised. ``subject``: a machine, a disk, a process, a rack or a role.

    ``since_ns``: when its condition started to hold; ``fired_ns``: the time of the evaluation that fired it, which is
    persisted before any notification.
    """

    rule: str
    subject: str
    since_ns: int
    fired_ns: int
    value: float


@fact("shennong.alarm_resolved")
class AlarmResolved(Fact):
    """An alarm is over."""

    rule: str
    subject: str
    fired_ns: int


@fact("shennong.diagnosed")
class Diagnosed(Fact):
    """The analysis service has identified a probably faulty component from the alarms.

    ``part`` is a machine, a disk, a process, a rack or a switch. ``rank`` is 1 for the most probable.
    """

    part: str
    part_kind: str
    rank: int
    reason: str


@fact("shennong.master_serving")
class MasterServing(Fact):
    """A Shennong master has started serving; ``subscriptions`` is the number that it restored."""

    machine: str
    epoch: int
    subscriptions: int


@fact("shennong.master_stopped")
class MasterStopped(Fact):
    """A master of Shennong no longer serves."""

    machine: str
    epoch: int


@fact("shennong.registered")
class Registered(Fact):
    """An agent has registered with the master of this epoch."""

    machine: str
    epoch: int


@fact("shennong.subscribed")
class Subscribed(Fact):
    """A subscription was stored, replacing any with the same name. ``metrics``: its metrics, comma-separated."""

    name: str
    address: str
    metrics: str
    period_ns: int


@fact("shennong.followed", canonical=False, detail=True)
class Followed(Fact):
    """An agent has applied a new list of subscriptions (ordered names, comma-separated). Used by checkers."""

    machine: str
    incarnation: int
    epoch: int
    version: int
    subscriptions: str


@fact("shennong.cost", canonical=False)
class Cost(Fact):
    """Running totals of the cost of monitoring: samples, their messages and bytes, CPU time, and lag.

    ``lag_ns``: the time from sampling to arrival, summed over the messages that have arrived.
    """

    machines: int
    messages: int
    samples: int
    sent_bytes: int
    cpu_ns: int
    arrived: int
    lag_ns: int


@fact("shennong.metric_sampled", canonical=False)
class MetricSampled(Fact):
    """A metric over the whole cluster, as the analysis service knows it: totals, percentiles and the maximum."""

    metric: str
    subjects: int
    total: float
    mean: float
    p50: float
    p99: float
    largest: float
    largest_subject: str


@fact("shennong.samples_sent", canonical=False, detail=True)
class SamplesSent(Fact):
    """An agent sent samples. Used by checkers. ``number`` is a sequence number per agent and subscriber."""

    machine: str
    incarnation: int
    subscriber: str
    number: int


@fact("shennong.samples_counted", canonical=False, detail=True)
class SamplesCounted(Fact):
    """A subscriber has accepted a message of samples in the process at ``address``. Used by checkers."""

    machine: str
    incarnation: int
    subscriber: str
    number: int
    address: str
    taken_ns: int


@fact("shennong.samples_dropped", canonical=False, detail=True)
class SamplesDropped(Fact):
    """A serving subscriber has discarded a message of samples. Used by checkers."""

    machine: str
    subscriber: str
    address: str
    taken_ns: int


@fact("shennong.rule_loaded", canonical=False, detail=True)
class RuleLoaded(Fact):
    """The monitor at ``address`` starts a term with this rule. Lists are space-separated. Used by checkers."""

    address: str
    subscriber: str
    rule: str
    subjects: str
    inhibitors: str
    for_ns: int
    clear: float
    is_above: bool


@fact("shennong.rules_evaluated", canonical=False, detail=True)
class RulesEvaluated(Fact):
    """A monitor has evaluated the rules of one subscription. Used by checkers.

    ``firing``: all alarms after it; ``listed``: those that queries return; both have a line of rule and subject for each.
    ``idle``: the machines of which no samples are expected, space-separated.
    """

    address: str
    subscriber: str
    firing: str
    listed: str
    idle: str
