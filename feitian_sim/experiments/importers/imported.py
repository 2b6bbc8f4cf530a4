"""The result of an importer, and how it is written: a commented scenario and its machine list."""

import csv
import io
import os
import textwrap
from collections.abc import Iterable, Sequence
from contextlib import ExitStack
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

from ruamel.yaml import YAML
from ruamel.yaml.comments import CommentedMap, CommentedSeq

from feitian_sim.experiments.importers.present import PresentState, describe_fill
from feitian_sim.experiments.results.confinement import make_folder, open_atomic_text
from feitian_sim.experiments.results.store import wrap_os_errors
from feitian_sim.kernel import EnvironmentFailure
from feitian_sim.kernel.shell import format_command
from feitian_sim.pangu.crush.map_file import MapFile

#: Mappings with fewer characters than this are written on one line.
_MAX_INLINE = 125
#: The most names in a list of what was left unread.
_MAX_UNREAD = 40


@dataclass
class Imported:
    """A scenario with an account of where its values come from. All texts may contain untrusted names."""

    #: What the scenario is; the first comment of the file.
    title: str = ""
    #: The scenario as plain data. ``cluster.machine_list`` is added when it is written, if there are ``machines``.
    scenario: dict[str, Any] = field(default_factory=dict)
    #: The comment above a key, by its dotted path, such as ``pangu.chunk_size``.
    comments: dict[str, str] = field(default_factory=dict)
    #: Lines that end the file as comments. They are not escaped, so they must not contain untrusted text.
    footer: str = ""
    #: The rows of the machine list, all with the same columns.
    machines: list[dict[str, str]] = field(default_factory=list)
    #: The map of a Ceph cluster. ``pangu.placement.map`` is added when it is written.
    crush_map: MapFile | None = None
    #: Which part of the dump the machine list has, in sentences; empty if that is not stated.
    coverage: str = ""
    #: The sentences that the screen says first: that all data lacks a copy, and which rule was assumed.
    opening: tuple[str, ...] = ()
    #: What is down or degraded in a storage cluster; None for other imports.
    present: PresentState | None = None
    #: If replicas may share a machine, unlike in the scenario: the sentences that say what results then mean.
    shared_replicas: str = ""
    #: The assumptions that may make the results wrong, which the command also prints as warnings.
    warnings: list[str] = field(default_factory=list)
    read: list[str] = field(default_factory=list)
    assumed: list[str] = field(default_factory=list)
    ignored: list[str] = field(default_factory=list)

    def note_unread(self, what: str, names: Iterable[str]) -> None:
        """Add the ``names`` that were left unread, if any, to the list of what was ignored, after the words ``what``."""
        if listed := [f"{name:.60}" for name in dict.fromkeys(names)]:
            rest = f" and {len(listed) - _MAX_UNREAD:,} more" if len(listed) > _MAX_UNREAD else ""
            self.ignored.append(f"{what}: {', '.join(listed[:_MAX_UNREAD])}{rest}.")

    def account(self) -> list[str]:
        """Return the lists of what was read, assumed and ignored, as printable lines."""
        lines = []
        assumed = [*self.warnings, *self.assumed]
        for heading, entries in (("Read", self.read), ("Assumed", assumed), ("Ignored", self.ignored)):
            lines.append(f"{heading}:" if entries else f"{heading}: nothing")
            for entry in entries:
                lines += _wrap(entry, "  - ", "    ")
        return lines

    def format_opening(self, command: Sequence[str]) -> list[str]:
        """Return the opening sentences, the present state, its caveats and the other sets of disks, as printable lines.

        ``command`` has the words of the command that imports these files, without options.
        """
        lines = [line for sentence in self.opening for line in _wrap(sentence)]
        if self.present is None:
            return lines
        if lines:
            lines.append("")
        lines.append(_replace_unprintable(self.present.headline))
        for detail in self.present.details:
            lines += _wrap(detail, "  ", "    ")
        for caveat in self._list_caveats():
            lines += ["", *_wrap(caveat)]
        if self.present.other_disks:
            lines += ["", "Other disks, which this import does not cover:"]
        for disks in self.present.other_disks:
            # A command is never wrapped, so that it can be copied.
            advice = format_command(*command, *disks.options) if disks.options else disks.obstacle
            lines.append(_replace_unprintable(f"  {disks.description}, {describe_fill(disks.fill_ratio)}: {advice}"))
        return lines

    def format_warnings(self) -> list[str]:
        """Return each warning as one printable line."""
        return [" ".join(_wrap(warning)) for warning in self.warnings]

    def render_files(self, name: str) -> dict[str, str]:
        """Return the contents by file name: any machine list and map, then the scenario ``name``."""
        files, scenario = {}, self.scenario
        if self.machines:
            listed = f"{Path(name).stem}.machines.csv"
            machine_list = {"file": listed}
            if description := " ".join(_wrap(" ".join([self.coverage, *self._list_caveats()]).strip())):
                machine_list["description"] = description
            scenario = scenario | {"cluster": {"machine_list": machine_list} | scenario.get("cluster", {})}
            rows = io.StringIO()
            writer = csv.DictWriter(rows, list(self.machines[0]), lineterminator="\n")
            writer.writeheader()
            writer.writerows(self.machines)
            files[listed] = rows.getvalue()
        if self.crush_map is not None:
            map_name = f"{Path(name).stem}.crush.json"
            files[map_name] = self.crush_map.model_dump_json(exclude_defaults=True) + "\n"
            placement = scenario["pangu"]["placement"] | {"map": map_name}
            scenario = scenario | {"pangu": scenario["pangu"] | {"placement": placement}}
        text = io.StringIO()
        header = [*_wrap(self.title), *_wrap(" ".join(self.opening)), "", *self.account()]
        text.writelines(f"# {line}".rstrip() + "\n" for line in header)
        yaml = YAML()
        yaml.width = 120
        yaml.indent(mapping=2, sequence=4, offset=2)
        yaml.dump(self._convert_to_commented(scenario, ()), text)
        text.writelines(f"# {line}\n" if line else "\n" for line in self.footer.splitlines())
        return files | {name: text.getvalue()}

    def write(self, path: Path, *, force: bool = False) -> list[Path]:
        """Write the scenario to ``path`` and its other files beside it, and return their paths.

        No file appears before all are complete. Raises EnvironmentFailure, also if one exists and ``force`` is false.
        """
        files = self.render_files(path.name)
        paths = [path.with_name(name) for name in reversed(files)]
        for target in paths:
            if os.path.isdir(target):
                raise EnvironmentFailure(f"{target} is a folder: choose another file with -o")
            if os.path.lexists(target) and not force:
                raise EnvironmentFailure(f"{target} exists already: choose another file with -o, or give --force")
        with wrap_os_errors(path.parent), ExitStack() as stack:
            make_folder(path.parent)
            for target in paths:
                file = stack.enter_context(open_atomic_text(path.parent, target.name))
                file.write(files[target.name])
                file.flush()
        return paths

    def _list_caveats(self) -> list[str]:
        """Return how the scenario differs from the cluster as it is. The machine list's description repeats that."""
        caveats = (self.present.describe_start() if self.present else "", self.shared_replicas)
        return [caveat for caveat in caveats if caveat]

    def _convert_to_commented(self, value: Any, path: tuple[str, ...]) -> Any:
        if isinstance(value, list):
            items = CommentedSeq(self._convert_to_commented(item, (*path, "[]")) for item in value)
            if all(isinstance(item, int | float) for item in value):
                items.fa.set_flow_style()
            return items
        if not isinstance(value, dict):
            return value
        mapping = CommentedMap({key: self._convert_to_commented(item, (*path, key)) for key, item in value.items()})
        comments = {key: text for key in value if (text := self.comments.get(".".join((*path, key))))}
        for key, text in comments.items():
            mapping.yaml_set_comment_before_after_key(key, before="\n".join(_wrap(text)), indent=2 * len(path))
        is_commented = any(key.startswith(".".join((*path, ""))) for key in self.comments)
        if len(path) > 1 and not is_commented and len(str(value)) < _MAX_INLINE:
            mapping.fa.set_flow_style()
        return mapping


def _wrap(text: str, first: str = "", following: str = "") -> list[str]:
    return textwrap.wrap(
        _replace_unprintable(text), 114, initial_indent=first, subsequent_indent=following, break_on_hyphens=False
    )


def _replace_unprintable(text: str) -> str:
    """Replace the characters that could end a YAML comment or control a terminal."""
    return "".join(character if character.isprintable() else "?" for character in text)
