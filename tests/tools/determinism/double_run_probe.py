"""The other process of a double run: ``python -m tests.tools.determinism.double_run_probe``, with its task on stdin.

It reads one JSON document (scenario, run, seed, data, prepare, folder, expected), runs, and prints one with both
digests. It writes its event trace into the folder only if the digest is not the expected one, so that equal runs write
no files.
"""

import json
import sys
from pathlib import Path

from feitian_sim.experiments.results.event_files import write_events
from feitian_sim.scenario import load
from tests.tools.determinism.double_run import recorded

if __name__ == "__main__":
    _task = json.loads(sys.stdin.read())
    _loaded = load(_task["scenario"], seed=_task["seed"], data=_task["data"])
    _recorder, _digest = recorded(_loaded, _task["run"], _task["prepare"])
    if _recorder.digest != _task["expected"]:
        write_events(Path(_task["folder"]), _recorder)
    sys.stdout.write(json.dumps({"digest": _digest, "event_digest": _recorder.digest}) + "\n")
