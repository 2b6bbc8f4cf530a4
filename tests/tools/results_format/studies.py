"""The small studies that fixtures and the description of the format are made from."""

import io
import os
import shutil
import subprocess
import tarfile
import tempfile
from collections.abc import Collection, Mapping
from pathlib import Path

SCENARIOS = Path(__file__).with_name("scenarios")
#: The arguments of each study, by the name of its folder in an archive.
STUDIES = {
    "run": "run storage.yaml --events",
    "platform": "run platform.yaml",
    "batched": "run designs.yaml",
    "sweep": "sweep designs.yaml --vary pangu.redundancy=replicas-2,replicas-3",
    "compare": "compare names.yaml",
    "sensitivity": "sensitivity designs.yaml --metric pangu.time_at_risk_s --max-runs 8",
    "durability": "durability years.yaml --vary pangu.redundancy=replicas-2,replicas-3 --target 5",
    "assess": "assess designs.yaml --vary pangu.redundancy=replicas-3,rs-3-2",
}
#: What versions without ``feitian assess`` run in its place.
EARLIER_STUDIES = {
    "assess": "compare designs.yaml --incidents disk,machine --vary pangu.redundancy=replicas-3,rs-3-2 --runs 2",
    "place": "place designs.yaml --vary pangu.placement=pangu,random",
    "plan": "plan purchase.yaml --no-confirm",
    "find": "plan designs.yaml --find cluster.racks=4..6 --runs 2",
}
#: The name of the description of its format in an archive, which versions since format 3 have.
DESCRIPTION = "format.txt"


def write_fixture(command: Path, target: Path, with_figures: Collection[str], description: str) -> None:
    """Run all studies with the ``feitian`` command of some version in a temporary folder, and store their results."""
    has_assess = subprocess.run([command, "assess", "--help"], capture_output=True, check=False).returncode == 0
    # A results folder would record the path of the data folder.
    environment = {name: value for name, value in os.environ.items() if name != "FEITIAN_DATA"}
    with tempfile.TemporaryDirectory(prefix="study-") as scratch:
        folder = Path(shutil.copytree(SCENARIOS, scratch, dirs_exist_ok=True))
        results = {}
        for study, arguments in (STUDIES if has_assess else STUDIES | EARLIER_STUDIES).items():
            options = ["-j", "1", "-q", "-o", study, *([] if study in with_figures else ["--no-figures"])]
            # Some studies miss an expectation, which is exit code 1.
            subprocess.run(
                [command, *arguments.split(), *options],
                cwd=folder,
                env=environment,
                stdout=subprocess.DEVNULL,
                check=False,
            )
            (results[study],) = (path.parent for path in folder.glob(f"{study}/*/manifest.json"))
        pack(results, target, description)


def pack(results: Mapping[str, Path], target: Path, description: str = "") -> None:
    """Store results folders, by the names of their studies, in a new archive. An existing one is never replaced."""
    with tarfile.open(target, "x:xz", preset=9) as archive:
        for study, folder in results.items():
            archive.add(folder, f"{study}/{folder.name}", filter=_drop_owner)
        if description:
            member = tarfile.TarInfo(DESCRIPTION)
            member.size = len(description.encode())
            archive.addfile(member, io.BytesIO(description.encode()))


def _drop_owner(member: tarfile.TarInfo) -> tarfile.TarInfo:
    return member.replace(uid=0, gid=0, uname="", gname="", deep=False)
