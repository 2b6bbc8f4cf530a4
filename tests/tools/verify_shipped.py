"""Runs the short variant of each shipped scenario with ``feitian run``, then ``feitian verify`` on its results.

The resolved scenario in the results must give the same digest, too.

``python -m tests.tools.verify_shipped [--log FILE] [PREFIX...]``. Each outcome is appended to the log, and a later call
skips the variants that the log lists as verified by the same code. Results go to temporary folders.
"""

import argparse
import io
import sys
from contextlib import redirect_stderr, redirect_stdout
from pathlib import Path
from tempfile import TemporaryDirectory
from time import process_time

from feitian_sim.cli.exit_codes import ExitCode
from feitian_sim.cli.main import invoke
from feitian_sim.cli.verify import verify_command
from feitian_sim.experiments.replay.repetition import reload_scenario
from feitian_sim.experiments.results.reader import Results
from feitian_sim.scenario.platform.wiring import build
from feitian_sim.trust import Trust, use_trust
from tests.support.stored_results import hash_code
from tests.tools.campaign import start_pool
from tests.tools.digests import path_of, shipped, short_variant

_VERIFIED = "verified"


def _verify(name: str) -> tuple[bool, float, str]:
    """Whether a variant verifies, the CPU seconds that it took, and the output of both commands."""
    start_s, output = process_time(), io.StringIO()
    settings = [argument for setting in short_variant(name) for argument in ("--set", setting)]
    trust = ["--trust"] if any("--trust" in option.opts for option in verify_command.params) else []
    with TemporaryDirectory() as folder, redirect_stdout(output), redirect_stderr(output):
        # The exit code of the run is ignored: a short variant need not meet the expectations of the full scenario.
        invoke(["run", str(path_of(name)), *settings, "--no-figures", "-q", "-o", folder])
        code = invoke(["verify", folder, "-q", *trust])
        results = Results(folder)
        with use_trust(Trust.ALL):
            is_repeated = build(reload_scenario(results), 0).run().digest == results.digests[0]
        print(f"the resolved scenario gives {'the same' if is_repeated else 'ANOTHER'} digest")
    return code == ExitCode.DONE and is_repeated, process_time() - start_s, output.getvalue()


def main(arguments: list[str] | None = None) -> int:
    """Verify the selected variants; returns 1 if any fails."""
    parser = argparse.ArgumentParser(prog="python -m tests.tools.verify_shipped", description=__doc__.splitlines()[0])
    parser.add_argument("prefixes", nargs="*", metavar="PREFIX", help="only ids that start so: pangu/ services/ots")
    parser.add_argument("--log", type=Path, help="append outcomes to this file, and skip what it lists as verified")
    parser.add_argument("-j", "--jobs", type=int, default=2, help="number of processes")
    options = parser.parse_args(arguments)
    names = [name for name in shipped() if name.startswith(tuple(options.prefixes) or "")]
    if not names:
        parser.error(f"no scenario id starts with {' or '.join(options.prefixes)}: see `feitian list scenarios`")
    logged = options.log.read_text(encoding="utf-8").splitlines() if options.log and options.log.exists() else []
    done = {line.split()[1] for line in logged if line.startswith(_VERIFIED) and line.endswith(hash_code())}
    pending, failed = [name for name in names if name not in done], 0
    with start_pool(options.jobs) as pool:
        for name, (ok, cpu_s, output) in zip(pending, pool.map(_verify, pending), strict=True):
            line = f"{_VERIFIED if ok else 'FAILED':<9} {name}  ({cpu_s:.1f} s)"
            print(line if ok else f"{line}\n{output}", flush=True)
            failed += not ok
            if options.log:
                with options.log.open("a", encoding="utf-8") as log:
                    log.write(f"{line} {hash_code()}\n")
    print(f"{len(names) - failed} of {len(names)} verified")
    return int(failed > 0)


if __name__ == "__main__":
    sys.exit(main())
