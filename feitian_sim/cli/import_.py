"""``feitian import``: writes a scenario from the output of another system's tools."""

from collections.abc import Callable, Sequence
from pathlib import Path
from typing import TYPE_CHECKING

import click

from feitian_sim.cli.progress import show_step
lazy from feitian_sim.experiments.importers.ceph import import_ceph
lazy from feitian_sim.experiments.importers.fio import import_fio
lazy from feitian_sim.experiments.importers.hdfs import import_hdfs
lazy from feitian_sim.experiments.importers.kubernetes import import_kubernetes
lazy from feitian_sim.kernel.shell import format_command
lazy from feitian_sim.kernel.units import parse_size
lazy from feitian_sim.pangu.redundancy import Redundancy, parse_redundancy

if TYPE_CHECKING:
    from feitian_sim.experiments.importers.imported import Imported

_FILE = click.Path(exists=True, dir_okay=False, path_type=Path)


@click.group("import", short_help="Write a scenario from a dump of your cluster or disk.")
def import_command() -> None:
    """Write a commented scenario from a dump of your cluster or disk.

    Each importer reads files only, and lists what it read, assumed and ignored. The scenario simulates Feitian on that
    hardware with that layout, not the protocols of the system that wrote the dump.
    """


def _add_output_options(command: Callable[..., None]) -> Callable[..., None]:
    """Add the options ``output`` and ``force``."""
    command = click.option("--force", is_flag=True, help="Overwrite existing files.")(command)
    return click.option(
        "-o",
        "--output",
        type=click.Path(dir_okay=False, path_type=Path),
        default="scenario.yaml",
        show_default=True,
        help="The scenario to write. A machine list is written beside it.",
    )(command)


def _parse_redundancy(_context: click.Context, _option: click.Parameter, name: str | None) -> Redundancy | None:
    try:
        return None if name is None else parse_redundancy(name)
    except ValueError as error:
        # Only a scenario can name a code of the user's own.
        raise click.BadParameter(str(error).partition(", or {kind")[0]) from None


_redundancy_option = click.option(
    "--redundancy",
    metavar="SCHEME",
    callback=_parse_redundancy,
    help="The redundancy of the data in a dump without pools, such as replicas-2 or rs-4-2; default: replicas-3.",
)


@import_command.command("ceph")
@click.argument("files", nargs=-1, required=True, type=_FILE, metavar="FILE...")
@click.option("--pool", metavar="NAME", help="The pool whose layout is kept; default: the one that stores the most.")
@click.option("--device-class", metavar="CLASS", help="Keep the disks of this class; default: those that the pool uses.")
@click.option("--data", metavar="SIZE", help="The data without redundancy, such as 100TB; default: that of the dump.")
@_redundancy_option
@click.option(
    "--failure-domain",
    metavar="TYPE",
    help="What holds at most one replica or piece in a dump without pools: osd, host, or another type of bucket in the "
    "tree, such as rack; default: host.",
)
@_add_output_options
def ceph_command(
    files: tuple[Path, ...],
    pool: str | None,
    device_class: str | None,
    data: str | None,
    redundancy: Redundancy | None,
    failure_domain: str | None,
    output: Path,
    force: bool,
) -> None:
    """Import `ceph report`, `ceph osd df tree` (text or JSON), or both.

    A report gives the CRUSH map and the pools, which are written to a map file; a tree gives the size and fill of each
    disk. `ceph osd tree` has only weights, so state its data with --data. A tree has no pools, so state its rule with
    --redundancy and --failure-domain.
    """
    try:
        data_bytes = None if data is None else parse_size(data)
    except ValueError as error:
        raise click.BadParameter(str(error), param_hint="--data") from None
    if data_bytes == 0:
        raise click.BadParameter("expected a size above 0, such as 100TB", param_hint="--data")
    with show_step("reading the dump"):
        imported = import_ceph(
            files, pool, device_class, data_bytes, redundancy=redundancy, failure_domain=failure_domain
        )
    _write(imported, output, force, ("assess", "--quick"), command=["feitian", "import", "ceph", *map(str, files)])


@import_command.command("hdfs")
@click.argument("files", nargs=-1, required=True, type=_FILE, metavar="FILE...")
@click.option(
    "--disks", type=click.IntRange(1, 1000), help="Disks in each datanode; default: one for each 4 TB, up to 12."
)
@_redundancy_option
@click.option(
    "--failure-domain",
    metavar="TYPE",
    help="What holds at most one replica or piece: host, rack or zone; default: as in HDFS, replicas on at least two "
    "racks, and the pieces of a code on as many racks as possible.",
)
@_add_output_options
def hdfs_command(
    files: tuple[Path, ...],
    disks: int | None,
    redundancy: Redundancy | None,
    failure_domain: str | None,
    output: Path,
    force: bool,
) -> None:
    """Import `hdfs dfsadmin -report`: datanodes, racks, capacity and fill."""
    with show_step("reading the dump"):
        imported = import_hdfs(files, disks, redundancy=redundancy, failure_domain=failure_domain)
    _write(imported, output, force, ("assess", "--quick"))


@import_command.command("kubernetes")
@click.argument("files", nargs=-1, required=True, type=_FILE, metavar="FILE...")
@click.option("--all-nodes", is_flag=True, help="Keep the nodes that take no ordinary pod.")
@_add_output_options
def kubernetes_command(files: tuple[Path, ...], all_nodes: bool, output: Path, force: bool) -> None:
    """Import `kubectl get nodes -o json`: zones, cores, memory and GPUs."""
    with show_step("reading the dump"):
        imported = import_kubernetes(files, all_nodes=all_nodes)
    _write(imported, output, force, ("run",))


def _write(
    imported: Imported,
    output: Path,
    force: bool,
    next_words: tuple[str, ...],
    *,
    command: Sequence[str] = (),
) -> None:
    """Write the files, and print the present state, the account, and the subcommand and options ``next_words``.

    ``command`` has the words that import other disks of the same files, without their options.
    """
    if not output.name:
        raise click.UsageError("-o needs a file name, such as scenario.yaml")
    paths = imported.write(output, force=force)
    if opening := imported.format_opening(command):
        click.echo("\n".join([*opening, ""]))
    for warning in imported.format_warnings():
        click.echo(f"warning: {warning}", err=True)
    click.echo("\n".join([f"Wrote {', '.join(map(str, paths))}", *imported.account()]))
    click.echo(f"Next: {format_command('feitian', next_words[0], output, *next_words[1:])}", err=True)


@import_command.command("fio", short_help="Fit a disk model to results of fio.")
@click.argument("files", nargs=-1, required=True, type=_FILE)
@click.option("--preset", metavar="NAME", help="The disk model that supplies what the results do not determine.")
@_add_output_options
def fio_command(files: tuple[Path, ...], preset: str | None, output: Path, force: bool) -> None:
    """Fit a disk model to FILES, the results of `fio --output-format=json` on one disk.

    Prints each measurement beside the same run on the simulated disk, and writes a scenario with that disk.
    """
    with show_step("fitting the disk model"):
        fitted = import_fio(files, preset)
    click.echo("\n".join(fitted.comparison))
    for warning in fitted.warnings:
        click.echo(f"warning: {warning}", err=True)
    _write(fitted.imported, output, force, ("run",))
