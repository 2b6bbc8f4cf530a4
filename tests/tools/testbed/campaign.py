"""Predicts experiments, then runs them on real systems, and compares: ``make testbed``.

Each experiment has a folder. What is there is kept, so the same command continues, and a prediction cannot follow its
measurement. The exit code is 1 if an experiment has failed, and 2 if this machine cannot run it.
"""

from __future__ import annotations

import argparse
import json
import os
import shutil
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from ruamel.yaml import YAML
from ruamel.yaml.error import YAMLError

from feitian_sim.report.style import image
from tests.tools.digests import SCENARIOS
from tests.tools.testbed import disks, results
from tests.tools.testbed.experiment import Experiment
from tests.tools.testbed.hdfs import JARS_VARIABLE, JDK_VARIABLE
from tests.tools.testbed.service_results import ServiceResults
from tests.tools.testbed.storage_results import StorageResults
from tests.tools.testbed.systems import SERVICES, SYSTEMS, AnyExperiment, draw, list_fields, parse_experiment

#: The programs that each system needs, with their Debian packages.
_COMMON_PROGRAMS = {"ip": "iproute2", "tc": "iproute2", "nsenter": "util-linux", "python3": "python3"}
_CEPH_PROGRAMS = {"ceph-mon": "ceph-mon", "ceph-osd": "ceph-osd", "ceph-mgr": "ceph-mgr", "monmaptool": "ceph-base"}


def _find_system_python() -> str:
    return shutil.which("python3", path=os.defpath) or "python3"


def list_missing(systems: set[str]) -> list[str]:
    """Return what this machine lacks to run these systems."""
    missing = [] if os.geteuid() == 0 else ["root, to create network namespaces"]
    programs = _COMMON_PROGRAMS | (_CEPH_PROGRAMS if "ceph" in systems else {})
    services = [service for system, service in SERVICES.items() if system in systems]
    for service in services:
        programs.update(service.programs)
    packages = [package for program, package in programs.items() if shutil.which(program) is None]
    if "ceph" in systems and "python3" not in packages:
        probe = subprocess.run([_find_system_python(), "-c", "import rados"], capture_output=True, check=False)
        packages += ["python3-rados"] * bool(probe.returncode)
    if packages:
        missing.append(f"the Debian packages {' '.join(dict.fromkeys(packages))}")
    if "hdfs" in systems:
        if not Path(os.environ.get(JDK_VARIABLE, ""), "bin", "javac").is_file():
            missing.append(f"a JDK 8 in the folder ${JDK_VARIABLE}")
        if not any(Path(os.environ.get(JARS_VARIABLE, "")).glob("hadoop-hdfs-*.jar")):
            missing.append(f"the jars of HDFS in the folder ${JARS_VARIABLE}")
    return missing + [lacking for service in services for lacking in service.list_missing()]


def predict(folder: Path, experiment: AnyExperiment) -> StorageResults | ServiceResults:
    """Store the prediction, unless there is one. Raises ValueError if the folder is another experiment's."""
    description = folder / "experiment.json"
    if description.exists() and json.loads(description.read_text()) != list_fields(experiment):
        raise ValueError(f"{folder} holds another experiment: remove it, or choose another --output")
    files = (
        StorageResults(folder, experiment) if isinstance(experiment, Experiment) else ServiceResults(folder, experiment)
    )
    if not files.prediction.exists():
        if (folder / "recording.csv").exists():
            raise ValueError(f"{folder} has a recording without a prediction: remove it, so that the prediction is first")
        folder.mkdir(parents=True, exist_ok=True)
        description.write_text(json.dumps(list_fields(experiment)))
        results.write_yaml(folder / "scenario.yaml", experiment.build_scenario(folder.name))
        files.predict()
    return files


def _measure(folder: Path) -> str:
    """Run the real system unless the folder has its recording. Return the error, or ""."""
    recording = folder / "recording.csv"
    if recording.exists():
        return ""
    files = [str(path.resolve()) for path in (folder / "experiment.json", recording)]
    command = [_find_system_python(), "-m", "tests.tools.testbed.measure", *files]
    done = subprocess.run(command, cwd=SCENARIOS.parent, capture_output=True, text=True, check=False)
    return done.stderr.strip() or f"exit code {done.returncode}" if done.returncode else ""


def _read_experiment(path: Path) -> AnyExperiment:
    try:
        return parse_experiment(YAML(typ="safe").load(path))
    except (OSError, TypeError, ValueError, YAMLError) as error:
        raise ValueError(f"{path}: {error}") from None


def _parse(arguments: list[str] | None) -> tuple[argparse.ArgumentParser, argparse.Namespace]:
    parser = argparse.ArgumentParser(prog="python -m tests.tools.testbed", description=__doc__)
    add = parser.add_argument
    add("files", nargs="*", type=Path, metavar="FILE", help="an experiment in YAML, with the fields of its system")
    for system in SYSTEMS:
        add(f"--{system}", type=int, default=0, metavar="N", help=f"draw so many experiments on {system}")
    add("--seed", type=int, default=1, help="another seed gives other experiments; default 1")
    add("-j", "--jobs", type=int, default=3, help="experiments at once, each with up to 6 GB of memory; default 3")
    add("-o", "--output", type=Path, default=Path("results/testbed"), help="default results/testbed")
    add("--predict-only", action="store_true", help="store the predictions, and run no server")
    add("--publish", action="store_true", help="also write the recordings to scenarios/validation")
    return parser, parser.parse_args(arguments)


def main(arguments: list[str] | None = None) -> int:
    """Run the experiments and print the comparisons; returns the exit code."""
    parser, options = _parse(arguments)
    experiments = {
        options.output / f"{system}-{options.seed}-{number}": draw(system, options.seed, number)
        for system in SYSTEMS
        for number in range(getattr(options, system))
    }
    try:
        experiments |= {options.output / path.stem: _read_experiment(path) for path in options.files}
        if not experiments or options.jobs < 1:
            parser.error("name a FILE, or draw experiments as with --ceph N; --jobs must be at least 1")
        pending = [experiments[folder] for folder in experiments if not (folder / "recording.csv").exists()]
        missing = []
        if pending and not options.predict_only:
            missing = list_missing({experiment.system for experiment in pending})
            if any(list_fields(experiment).get("disk") == "hdd" for experiment in pending):
                missing += disks.list_missing()
        if missing:
            parser.exit(2, f"the testbed needs {'; '.join(missing)}. See docs/how-to/run-the-testbed.md\n")
        predictions = {folder: predict(folder, experiment) for folder, experiment in experiments.items()}
    except ValueError as error:
        parser.exit(2, f"{error}\n")
    if options.predict_only:
        return 0
    comparisons: list[results.Comparison] = []
    has_failed = False
    with ThreadPoolExecutor(options.jobs) as pool:
        for folder, error_text in zip(experiments, pool.map(_measure, experiments), strict=True):
            if error_text:
                has_failed = True
                print(f"{folder.name}: FAILED: {error_text}", file=sys.stderr, flush=True)
                continue
            files = predictions[folder]
            own = files.compare()
            comparisons += own
            (folder / "overlay.png").write_bytes(image(files.draw(), "png"))
            print(f"{folder.name}: {experiments[folder]}", *own, sep="\n  ", flush=True)
            if options.publish:
                name = f"testbed-{folder.name}"
                files.publish(SCENARIOS / "validation" / f"{name}.yaml")
                shutil.copyfile(files.prediction, results.BLIND_PREDICTIONS / f"{name}{files.prediction.suffix}")
    print(*results.summarize(comparisons), sep="\n")
    return int(has_failed)
