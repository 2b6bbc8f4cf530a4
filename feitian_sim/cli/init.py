"""``feitian init``: writes an example scenario."""

from __future__ import annotations

from pathlib import Path

import click

#: Templates in this package: their files, and a description of each.
TEMPLATES: dict[str, tuple[tuple[str, ...], str]] = {
    "quickstart": (("quickstart.yaml",), "40 machines lose a rack while clients write; under 20 s"),
    "rack-loss": (("rack-loss.yaml",), "100 machines, a rack lost for good, three runs, readers and writers"),
    "disk-failures": (("disk-failures.yaml",), "three months of random disk failures"),
    "corruption": (("corruption.yaml",), "silent data corruption while clients read"),
    "flows": (("flows.yaml", "flows.csv"), "a flow trace over the network alone"),
    "jobs": (("jobs.yaml",), "MapReduce jobs of two quota groups; a machine fails"),
    "trace": (("trace.yaml", "trace.csv"), "a trace of jobs in Alibaba's format, to be replaced by yours"),
    "service": (("service.yaml",), "a service whose partitions split and move; a machine fails"),
    "tables": (("tables.yaml",), "tables of OTS under YCSB; a machine that serves them fails"),
    "objects": (("objects.yaml",), "the object store while one of its servers is down"),
    "instances": (("instances.yaml",), "virtual machines on shared hosts; a host fails"),
    "databases": (("databases.yaml",), "a database with a standby and a replica; the machine of its primary fails"),
    "applications": (("applications.yaml",), "a web application that grows with a flash crowd, and a new version of it"),
    "queries": (("queries.yaml", "sales.csv"), "queries in SQL on a table from a file; machines fail"),
    "coordination": (("coordination.yaml",), "reads and writes of Nuwa while its leader fails"),
    "monitoring": (("monitoring.yaml",), "monitoring with alarm rules, beside the faults that they should notice"),
    "upgrade": (("upgrade.yaml",), "a new version of the file system that fails under load, and is rolled back"),
    "platform": (("platform.yaml", "sales.csv"), "all services together; a rack loses power, and its users notice"),
    "empty": (("empty.yaml",), "the smallest possible scenario"),
}
_FOLDER = Path(__file__).parent / "templates"


def _described() -> str:
    return "\b\nTemplates:\n" + "\n".join(f"  {name:<14} {what}" for name, (_, what) in TEMPLATES.items())


@click.command("init", short_help="Write an example scenario to start from.", epilog=_described())
@click.argument("place", type=click.Path(path_type=Path), default=".", metavar="[DIR|FILE.yaml]")
@click.option(
    "-t", "--template", type=click.Choice(list(TEMPLATES)), default="quickstart", show_default=True, help="Template."
)
def init_command(place: Path, template: str) -> None:
    """Write the files of a template into DIR (by default the current folder).

    Given FILE.yaml, write the scenario under that name and the other files beside it. Existing files are never
    overwritten.
    """
    files, _ = TEMPLATES[template]
    paths = _paths(place, files)
    there = next((path for path in paths if path.exists()), None)
    if there is not None:
        raise click.UsageError(f"{there} exists already and is not overwritten: choose another name, or move it away")
    from feitian_sim.experiments.results.confinement import make_folder, write_file
    from feitian_sim.experiments.results.store import wrapping_os_errors

    with wrapping_os_errors(paths[0].parent):
        make_folder(paths[0].parent)
        for name, path in zip(files, paths, strict=True):
            write_file(path.parent, path.name, (_FOLDER / name).read_bytes())
            click.echo(str(path))
    click.echo(f"Next: feitian run {paths[0]}", err=True)


def _paths(place: Path, files: tuple[str, ...]) -> list[Path]:
    if place.suffix in (".yaml", ".yml") and not place.is_dir():
        return [place, *(place.parent / name for name in files[1:])]
    if place.exists() and not place.is_dir():
        raise click.UsageError(f"{place} is a file: name a folder, or a new file that ends in .yaml")
    return [place / name for name in files]
