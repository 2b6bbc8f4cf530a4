"""``feitian init``: copies a template or an example, with the files that it needs."""

import re
from pathlib import Path

import click

lazy from feitian_sim.experiments.results.confinement import make_folder, write_file
lazy from feitian_sim.experiments.results.store import wrap_os_errors
lazy from feitian_sim.experiments.shipped_scenarios import SCHEMA, ShippedScenario, find_shipped_scenario
lazy from feitian_sim.kernel.settings.datasets import describe_data_source
lazy from feitian_sim.kernel.settings.shipped_files import locate_folder
lazy from feitian_sim.kernel.shell import format_command

#: The description of each template. Its source is ``templates/NAME.yaml``, unless :data:`_EXAMPLES` names an example.
TEMPLATES = {
    "quickstart": "a rack loses power while clients write and read",
    "placement": "four placement policies after the loss of a rack, for `feitian compare`",
    "plan": "what to buy for three years of growth, and with which redundancy, for `feitian assess`",
    "rack-loss": "100 machines, a rack lost for good, three runs, readers and writers",
    "disk-failures": "three months of random disk failures",
    "corruption": "silent data corruption while clients read",
    "flows": "a flow trace over the network alone",
    "jobs": "MapReduce jobs of two quota groups; a machine fails",
    "trace": "a trace of jobs in Alibaba's format, to be replaced by yours",
    "service": "a service whose partitions split and move; a machine fails",
    "tables": "tables of OTS under YCSB; a machine that serves them fails",
    "objects": "the object store while one of its servers is down",
    "instances": "virtual machines on shared hosts; a host fails",
    "databases": "a database with a standby and a replica; the machine of its primary fails",
    "applications": "a web application that grows with a flash crowd, and a new version of it",
    "queries": "queries in SQL and a MapReduce program on tables from files",
    "coordination": "reads and writes of Nuwa while its leader fails",
    "monitoring": "monitoring with alarm rules, beside the faults that they should notice",
    "upgrade": "a new version of the file system that fails under load, and is rolled back",
    "platform": "all services together; a rack loses power, and its users notice",
    "empty": "the smallest possible scenario",
}
#: The templates that are other names for examples.
_EXAMPLES = {
    "quickstart": "quickstart",
    "plan": "pangu/plan",
    "corruption": "pangu/corruption",
    "queries": "services/odps-queries",
    "platform": "platform/rack-loss-end-to-end",
}
_FOLDER = Path(__file__).parent / "templates"


def _describe_templates() -> str:
    return "\b\nTemplates:\n" + "\n".join(f"  {name:<14} {what}" for name, what in TEMPLATES.items())


@click.command("init", short_help="Write an example scenario to start from.", epilog=_describe_templates())
@click.argument("place", type=click.Path(path_type=Path), default=".", metavar="[DIR|FILE.yaml]")
@click.option(
    "-t", "--template", type=click.Choice(list(TEMPLATES)), metavar="NAME", help="A template; default: quickstart."
)
@click.option("-e", "--example", metavar="NAME", help="A scenario from `feitian list scenarios`, such as pangu/burst.")
def init_command(place: Path, template: str | None, example: str | None) -> None:
    """Copy a template or an example into DIR (by default the current folder).

    Given FILE.yaml, write the scenario under that name. The files that it needs are written beside it, and so is
    feitian.schema.json, with which editors complete and check keys. Existing files are never overwritten.
    """
    if template is not None and example is not None:
        raise click.UsageError("give --template or --example, not both")
    template = template or "quickstart"
    source = _resolve_template(template) if example is None else find_shipped_scenario(example)
    target = _choose_target_file(place, f"{template}.yaml" if example is None else source.path.name)
    files = source.list_copies(target.name)
    with wrap_os_errors(target.parent):
        new = {name: content for name, content in files.items() if _is_new(target.with_name(name), content, target)}
        if not _exists(target.with_name(SCHEMA)):
            new[SCHEMA] = (locate_folder() / SCHEMA).read_bytes()
        make_folder(target.parent)
        for name, content in new.items():
            click.echo(str(write_file(target.parent, name, content)))
    if outside := source.outside_data:
        click.echo(
            f"This scenario needs published data that is not shipped: {', '.join(outside)}. "
            "Name the folder that has it with --data DIR or the environment variable FEITIAN_DATA. "
            + " ".join(dict.fromkeys(map(describe_data_source, outside))),
            err=True,
        )
    subcommand = _choose_subcommand(source, files[target.name].decode())
    click.echo(f"Next: {format_command('feitian', subcommand, target)}", err=True)


def _resolve_template(name: str) -> ShippedScenario:
    return (
        find_shipped_scenario(_EXAMPLES[name]) if name in _EXAMPLES else ShippedScenario(name, _FOLDER / f"{name}.yaml")
    )


def _choose_target_file(place: Path, default_name: str) -> Path:
    if place.suffix in (".yaml", ".yml") and not place.is_dir():
        return place
    if place.exists() and not place.is_dir():
        raise click.UsageError(f"{place} is a file: name a folder, or a new file that ends in .yaml")
    return place / default_name


def _exists(path: Path) -> bool:
    return path.exists() or path.is_symlink()


def _is_new(path: Path, content: bytes, scenario: Path) -> bool:
    """Return whether ``path`` is to be written. An identical input is shared; any other existing file is an error."""
    if not _exists(path):
        return True
    if path == scenario:
        raise click.UsageError(f"{path} exists already and is not overwritten: choose another name, or move it away")
    if path.is_file() and path.read_bytes() == content:
        return False
    raise click.UsageError(
        f"{scenario.name} needs {path}, which exists already with other content and is not overwritten: "
        "choose another folder, or move it away"
    )


def _choose_subcommand(source: ShippedScenario, text: str) -> str:
    """The subcommand that the scenario is written for."""
    if command := {"check": "check", "validation": "validate"}.get(source.id.partition("/")[0]):
        return command
    if named := re.search(r"`feitian\s+(assess|compare|sweep|durability)\b", text):
        return named[1]
    if not re.search(r"^sweep:", text, re.MULTILINE):
        return "run"
    # Variants with several runs each are there to be compared.
    runs = re.search(r"^runs:\s*(\d+)", text, re.MULTILINE)
    return "compare" if runs and int(runs[1]) > 1 else "sweep"
