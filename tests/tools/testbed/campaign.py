"""Predicts experiments, then runs them on real systems, and compares: ``make testbed``.

Each experiment has a folder. What is there is kept, so the same command continues, and a prediction cannot follow its
measurement. The exit code is 1 if an experiment has failed, and 2 if this machine cannot run it.
"""

import argparse
import json
import os
import shutil
import subprocess
import sys
import tempfile
import threading
from concurrent.futures import ThreadPoolExecutor, as_completed
from pathlib import Path
from traceback import format_exception

from ruamel.yaml import YAML
from ruamel.yaml.error import YAMLError

from feitian_sim.kernel import ScenarioError
from feitian_sim.report.figures.drawing.style import render_image
from tests.tools.digests import SCENARIOS
from tests.tools.testbed import disks, pairs, results
from tests.tools.testbed.experiment import GROUP_MAP, Experiment
from tests.tools.testbed.hdfs import JARS_VARIABLE, JDK_VARIABLE
from tests.tools.testbed.lab import LabError
from tests.tools.testbed.service_results import ServiceResults
from tests.tools.testbed.storage_results import StorageResults
from tests.tools.testbed.systems import SERVICES, SYSTEMS, AnyExperiment, draw, list_fields, parse_experiment

#: The programs that each system needs, with their Debian packages.
_COMMON_PROGRAMS = {"ip": "iproute2", "tc": "iproute2", "nsenter": "util-linux", "python3": "python3"}
_CEPH_PROGRAMS = {"ceph-mon": "ceph-mon", "ceph-osd": "ceph-osd", "ceph-mgr": "ceph-mgr", "monmaptool": "ceph-base"}
#: One prediction at a time leaves the other cores to the real servers.
_PREDICTING = threading.Lock()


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


def prepare(folder: Path, experiment: AnyExperiment) -> StorageResults | ServiceResults:
    """Create the folder. Raises ValueError if it is another experiment's, or has a recording without a prediction."""
    description = folder / "experiment.json"
    if description.exists() and list_fields(experiment) != _list_defaults(experiment) | json.loads(
        description.read_text()
    ):
        raise ValueError(f"{folder} holds another experiment: remove it, or choose another --output")
    files = (
        StorageResults(folder, experiment) if isinstance(experiment, Experiment) else ServiceResults(folder, experiment)
    )
    if (folder / "recording.csv").exists() and not files.prediction.exists():
        raise ValueError(f"{folder} has a recording without a prediction: remove it, so that the prediction is first")
    folder.mkdir(parents=True, exist_ok=True)
    description.write_text(json.dumps(list_fields(experiment)) + "\n")
    return files


def _list_defaults(experiment: AnyExperiment) -> dict[str, object]:
    """Return the values of the fields that an older description may lack."""
    return list_fields(Experiment(experiment.system)) if isinstance(experiment, Experiment) else {}


def predict(folder: Path, experiment: AnyExperiment) -> StorageResults | ServiceResults:
    """Store the prediction, unless there is one. It uses the folder's map of groups, if any. Raises ValueError."""
    files = prepare(folder, experiment)
    if not files.prediction.exists():
        if isinstance(experiment, Experiment) and (folder / GROUP_MAP).exists():
            scenario = experiment.build_scenario(folder.name, GROUP_MAP)
        else:
            scenario = experiment.build_scenario(folder.name)
        results.write_yaml(folder / "scenario.yaml", scenario)
        with _PREDICTING:
            files.predict()
    return files


def _run_experiment(folder: Path, experiment: AnyExperiment, *, predict_only: bool) -> None:
    """Store what the folder lacks: first the prediction, then the recording. Raises LabError or ScenarioError."""
    recording = folder / "recording.csv"
    needs_map = experiment.system == "ceph"
    if not needs_map:
        predict(folder, experiment)
    if recording.exists() or (predict_only and not needs_map):
        return
    files = [str(path.resolve()) for path in (folder / "experiment.json", recording)]
    command = [_find_system_python(), "-m", "tests.tools.testbed.measure", *files]
    with tempfile.TemporaryFile("w+") as errors:
        # If its input is closed without a line, the measurement stops its servers before the event.
        with subprocess.Popen(
            command, cwd=SCENARIOS.parent, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=errors, text=True
        ) as process:
            assert process.stdout is not None
            if needs_map and (line := process.stdout.readline()):
                _store_map(folder / GROUP_MAP, "\n".join(json.loads(line)) + "\n")
                predict(folder, experiment)
                if predict_only:
                    return
            process.communicate("predicted\n")
        if process.returncode:
            errors.seek(0)
            raise LabError(errors.read().strip() or f"exit code {process.returncode}")


def _store_map(path: Path, text: str) -> None:
    if path.exists() and path.read_text() != text:
        raise LabError(f"{path} is not the map of this cluster: remove its folder")
    path.write_text(text)


def _publish(folder: Path, files: StorageResults | ServiceResults) -> None:
    """Keep the folder of a pair's experiment, which no test simulates. Any other experiment becomes a validation."""
    if isinstance(files, StorageResults) and pairs.is_member(folder):
        target = results.BLIND_PREDICTIONS / folder.name
        shutil.copytree(folder, target, ignore=shutil.ignore_patterns("*.png"), dirs_exist_ok=True)
        return
    name = f"testbed-{folder.name}"
    files.publish(SCENARIOS / "validation" / f"{name}.yaml")
    shutil.copyfile(files.prediction, results.BLIND_PREDICTIONS / f"{name}{files.prediction.suffix}")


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
        what = "experiments" if system in SERVICES else "pairs of experiments"
        add(f"--{system}", type=int, default=0, metavar="N", help=f"draw so many {what} on {system}")
    add("--seed", type=int, default=1, help="another seed gives other experiments; default 1")
    add("-j", "--jobs", type=int, default=3, help="experiments at once, each with up to 3 GB of memory; default 3")
    add("-o", "--output", type=Path, default=Path("results/testbed"), help="default results/testbed")
    add(
        "--predict-only",
        action="store_true",
        help="store the predictions, and measure nothing; Ceph is started for its map",
    )
    add("--publish", action="store_true", help="keep pairs in results/reference, and the others as validations")
    return parser, parser.parse_args(arguments)


def main(arguments: list[str] | None = None) -> int:
    """Run the experiments and print the comparisons; returns the exit code."""
    parser, options = _parse(arguments)
    experiments = {
        options.output / name: experiment
        for system in SYSTEMS
        for number in range(getattr(options, system))
        for name, experiment in draw(system, options.seed, number).items()
    }
    try:
        experiments |= {options.output / path.stem: _read_experiment(path) for path in options.files}
        if not experiments or options.jobs < 1:
            parser.error("name a FILE, or draw experiments as with --ceph N; --jobs must be at least 1")
        pending = [experiments[folder] for folder in experiments if not (folder / "recording.csv").exists()]
        if options.predict_only:
            pending = [experiment for experiment in pending if experiment.system == "ceph"]
        missing = []
        if pending:
            missing = list_missing({experiment.system for experiment in pending})
            if any(list_fields(experiment).get("disk") == "hdd" for experiment in pending):
                missing += disks.list_missing()
        if missing:
            parser.exit(2, f"the testbed needs {'; '.join(missing)}. See docs/development/testbed.md\n")
        prepared = {folder: prepare(folder, experiment) for folder, experiment in experiments.items()}
    except ValueError as error:
        parser.exit(2, f"{error}\n")
    comparisons: list[results.Comparison] = []
    failed = []
    with ThreadPoolExecutor(options.jobs) as pool:
        folders = {
            pool.submit(_run_experiment, folder, experiment, predict_only=options.predict_only): folder
            for folder, experiment in experiments.items()
        }
        for future in as_completed(folders):
            folder = folders[future]
            if failure := future.exception():
                failed.append(folder)
                reason = (
                    str(failure) if isinstance(failure, LabError | ScenarioError) else "".join(format_exception(failure))
                )
                print(f"{folder.name}: FAILED: {reason}", file=sys.stderr, flush=True)
            elif not options.predict_only:
                comparisons += _report(folder, experiments[folder], prepared[folder])
    if options.publish and not options.predict_only:
        for folder in experiments.keys() - failed:
            _publish(folder, prepared[folder])
    measured_pairs = pairs.read_pairs(folder for folder, files in prepared.items() if isinstance(files, StorageResults))
    print(*results.summarize(comparisons), *pairs.summarize(measured_pairs), sep="\n")
    if failed:
        print(f"Not counted, because they have failed: {', '.join(folder.name for folder in failed)}")
    return int(bool(failed))


def _report(folder: Path, experiment: AnyExperiment, files: StorageResults | ServiceResults) -> list[results.Comparison]:
    """Print and draw the comparisons of an experiment, and return them."""
    comparisons = files.compare()
    (folder / "overlay.png").write_bytes(render_image(files.draw(), "png"))
    print(f"{folder.name}: {experiment}", *comparisons, sep="\n  ", flush=True)
    if isinstance(files, StorageResults) and not files.is_complete:
        print("  The real repair has NOT ENDED within duration_s: its time is a lower bound.", flush=True)
    return comparisons
