"""The programming framework: user-defined tasks and jobs, named as ``file.py:Class``.

A task program receives a description of an instance's input. It determines how long the instance computes and how much it
writes, and optionally how much it reads and whether an attempt fails. A job program generates whole job descriptions,
like those in a YAML file. Both must be pure and deterministic, because retries, backup instances and JobMaster restarts
call them again.

An invalid return value is rejected with the method's file and line; nothing is silently rounded or truncated.
"""

import json
import re
from collections.abc import Mapping
from dataclasses import dataclass, field
from operator import index
from typing import Any, Protocol, runtime_checkable

from feitian_sim.fuxi.job.split import Split
from feitian_sim.kernel import Stream
from feitian_sim.kernel.errors import PluginError
from feitian_sim.kernel.plugin_errors import place_of

_REFERENCE = re.compile(r"^[^:\n]+\.py:[A-Za-z_]\w*$")
#: The largest value for the arrays of instances, with room for sums.
_LARGEST = 1 << 60

#: How a description names a program: ``file.py:Class``, or ``{kind: file.py:Class, ...}`` with the class's fields.
Reference = str | dict[str, Any]


@dataclass(frozen=True, slots=True)
class InstanceView:
    """The information about an instance that is passed to a user's task program."""

    job: str
    task: str
    number: int
    #: The number of instances of the task.
    instances: int
    #: All input that it is offered: from files and from earlier tasks.
    input_bytes: int
    #: Its parts of files in Pangu.
    files: tuple[Split, ...] = ()
    #: Bytes that it reads from each earlier task, by the task's name.
    taken: Mapping[str, int] = field(default_factory=dict)


@runtime_checkable
class TaskProgram(Protocol):
    """Says how long an instance computes and how much it writes. See :class:`ReadsPart` and :class:`MayFail` for more."""

    def compute_ns(self, instance: InstanceView) -> int:
        """Return the task instance's compute time on a CPU that is not slowed down."""
        ...

    def output_bytes(self, instance: InstanceView) -> int:
        """Bytes that an instance writes."""
        ...


@runtime_checkable
class ReadsPart(Protocol):
    """A program that reads only a part of its files."""

    def read_bytes(self, instance: InstanceView) -> int:
        """Return how many bytes the instance reads, counted from the start of its file splits."""
        ...


@runtime_checkable
class MayFail(Protocol):
    """A program whose instances may fail."""

    def failure(self, instance: InstanceView, attempt: int) -> str:
        """Why an attempt fails after computing; empty when it succeeds. Later attempts have larger numbers."""
        ...


@dataclass(frozen=True, slots=True)
class JobView:
    """The arguments for a job program: the job's number in the load (from 0) and its own random stream."""

    number: int
    draws: Stream


@runtime_checkable
class JobProgram(Protocol):
    """A user-defined class that generates the job descriptions for a load generator."""

    def describe(self, job: JobView) -> Mapping[str, Any]:
        """Return a job as a mapping in job-file format: ``{"tasks": ...}``, or another kind with its own keys."""
        ...


def is_reference(value: Any) -> bool:
    """Whether a value names a program, with or without options."""
    kind = value.get("kind") if isinstance(value, Mapping) else value
    return isinstance(kind, str) and _REFERENCE.match(kind) is not None


def format_program_key(value: Reference) -> str:
    """Return the string key under which a program and its options are stored among the loaded programs."""
    return value if isinstance(value, str) else json.dumps(value, sort_keys=True)


def ask_amount(program: TaskProgram | ReadsPart, method: str, instance: InstanceView) -> int:
    """Call ``method`` of ``program`` and return its non-negative integer result. Raises :class:`ScenarioError`."""
    reported = getattr(program, method)(instance)
    try:
        whole = index(reported)
    except TypeError:
        whole = -1
    if 0 <= whole <= _LARGEST:
        return whole
    unit = "nanoseconds" if method.endswith("_ns") else "bytes"
    raise PluginError(
        f"{place_of(program, method)}: {type(program).__name__}.{method} gives {reported!r} for instance "
        f"{instance.number} "
        f"of task {instance.task}: whole {unit} are wanted, from 0 to {_LARGEST:,}"
    )


def ask_failure(program: MayFail, instance: InstanceView, attempt: int) -> str:
    """Return the error with which an attempt fails; empty when it does not. Raises :class:`ScenarioError`."""
    reported = program.failure(instance, attempt)
    if not isinstance(reported, str):
        raise PluginError(
            f"{place_of(program, 'failure')}: {type(program).__name__}.failure gives {reported!r} for instance "
            f"{instance.number} of task {instance.task}: a text is wanted, empty when the attempt does not fail"
        )
    return reported
