"""The worker and resource actions that an application master's decision logic returns."""

from dataclasses import dataclass, field


@dataclass(slots=True)
class WorkerEffects[Place: (int, str)]:
    """The actions on workers and their resource units that an application master has decided to take.

    Keys are (machine, task or role), or just the machine. Task or role ``n`` uses the application's resource unit ``n +
    1``. ``Place`` is how a core identifies a machine: by its index or its name.
    """

    #: Workers to start.
    starts: dict[tuple[Place, int], list[int]] = field(default_factory=dict)
    #: Workers to stop, whose units the application gives back.
    stops: dict[tuple[Place, int], list[int]] = field(default_factory=dict)
    #: Workers to stop, whose units the FuxiMaster has taken back, or which the core does not know.
    revoked: dict[Place, list[int]] = field(default_factory=dict)
    #: Units whose processes have ended.
    gone: dict[tuple[Place, int], int] = field(default_factory=dict)
    #: Units that were granted and are not used.
    unused: dict[tuple[Place, int], int] = field(default_factory=dict)
