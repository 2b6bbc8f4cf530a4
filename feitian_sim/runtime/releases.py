"""Releases in a scenario: each version of a module, its package, and how its processes behave."""

from typing import Annotated, Any

from pydantic import Field, StringConstraints

from feitian_sim.hardware.release import Release
from feitian_sim.kernel import Duration, Ratio, Size, StrictModel, mark_as_text
from feitian_sim.kernel.settings.marks import Acts, Recovery
from feitian_sim.kernel.settings.merge import merge

#: Numbers with dots, by which versions are compared: 1.10 is newer than 1.9.
Version = Annotated[str, StringConstraints(pattern=r"^\d+(\.\d+)*$")]


class ReleaseConfig(StrictModel):
    """One version of a module. Its defects are stated here; by default it has none."""

    module: str = Field(description="The subsystem whose processes it brings (pangu).")
    version: Version = Field(description="Its version: numbers with dots, in quotes ('1.10', newer than '1.9').")
    size: Annotated[Size, Acts.COST] = Field(
        default=mark_as_text("400MB"),
        gt=0,
        description="Size of its package, in size units; default 400MB. Source: that of a worker's binary in Fuxi, VLDB "
        "2014 sec. 5.2.",
    )
    start: Annotated[Duration, Acts.COST, Recovery.INDEPENDENT] = Field(
        default=mark_as_text("0s"),
        description="Time from the start of a process until it runs, in time units; default 0s. Source: set by the "
        "experiment; recovery from disks and registration come after it.",
    )
    memory: Size = Field(
        default=mark_as_text("0B"),
        description="Additional memory that each process holds, in size units; default 0B. Source: set by the "
        "experiment.",
    )
    response_delay: Annotated[Duration, Acts.COST] = Field(
        default=mark_as_text("0s"),
        description="Delay added to each answer, in time units; default 0s. Source: set by the experiment.",
    )
    role: str = Field(
        default="",
        description="The only role whose processes have the defects (pangu.chunkserver); default all of the module. "
        "Source: set by the experiment; a mistake is often in one program.",
    )
    errors: Ratio = Field(
        default=0.0,
        description="Share of the calls that are answered with an error (ratio); default 0. Source: set by the "
        "experiment; 20% in the SRE Workbook's example of a canary.",
    )
    damaged: Ratio = Field(
        default=0.0,
        description="Share of the answers with data of files that have wrong bytes (ratio); default 0. Source: set by "
        "the experiment.",
    )
    crash_after: Annotated[Duration | None, Recovery.INDEPENDENT] = Field(
        default=None,
        gt=0,
        description="How long a process runs until it crashes, on average, in time units; default: it does not crash. "
        "Source: set by the experiment.",
    )
    compatible_with: tuple[Version, ...] | None = Field(
        default=None,
        description="The older versions of its module whose messages it understands (no unit); default: all. Source: set "
        "by the experiment.",
    )

    parameters: dict[str, Any] = Field(
        default={},
        description="Keys of its module's section that it changes, with their new values; default none. A process reads "
        "them when it starts.",
        examples=[{"repair": {"per_server": 4}}],
    )

    @property
    def release(self) -> Release:
        """The :class:`Release` that processes of this version run."""
        return Release(
            self.module,
            self.version,
            start_ns=self.start,
            memory_bytes=self.memory,
            answer_ns=self.response_delay,
            fails=self.errors,
            damages=self.damaged,
            crashes_after_ns=self.crash_after or 0,
            understands=self.compatible_with,
            parameters=tuple(self.parameters.items()),
        )

    def release_of(self, role: str) -> Release:
        """Return the release for the processes of ``role``, without defects that are limited to another role."""
        if self.role in ("", role):
            return self.release
        return Release(self.module, self.version, parameters=tuple(self.parameters.items()))


def with_parameters[Model: StrictModel](config: Model, release: Release | None) -> Model:
    """Return a module's configuration with the parameter overrides of ``release`` applied.

    Raises pydantic's ValidationError if the overrides are invalid. A scenario with such a release is rejected.
    """
    if release is None or not release.parameters:
        return config
    before = config.model_dump(mode="json")
    changed = type(config).model_validate(merge(before, dict(release.parameters)))
    after = changed.model_dump(mode="json")
    # Unchanged values keep the user's classes that are bound to them.
    return changed.model_copy(update={name: getattr(config, name) for name in before if before[name] == after[name]})
