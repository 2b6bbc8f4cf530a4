"""Headless Firefox, by its Marionette protocol. Playwright's BiDi client needs commands that Firefox ESR lacks."""

import json
import shutil
import socket
import subprocess
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from functools import partial
from pathlib import Path
from typing import Any, BinaryIO

import pytest

from tests.support.timing import HANG_TIMEOUT_S, wait_until


@contextmanager
def firefox(folder: Path) -> Iterator[Callable[..., Any]]:
    """Yield a function that sends a WebDriver command; skips the test without Firefox. Downloads go into ``folder``."""
    program = shutil.which("firefox-esr") or shutil.which("firefox")
    if program is None:
        pytest.skip("no Firefox is installed: apt-get install firefox-esr")
    profile = folder / "profile"
    profile.mkdir()
    preferences = {"marionette.port": 0, "browser.download.folderList": 2, "browser.download.dir": str(folder)}
    lines = [f"user_pref({json.dumps(name)}, {json.dumps(value)});\n" for name, value in preferences.items()]
    (profile / "user.js").write_text("".join(lines), encoding="utf-8")
    command = [program, "--headless", "--marionette", "--no-remote", "--profile", profile]
    with subprocess.Popen(command, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL) as process:
        try:
            port = profile / "MarionetteActivePort"
            wait_until(lambda: process.poll() is not None or (port.is_file() and port.stat().st_size > 0))
            address = ("127.0.0.1", int(port.read_text(encoding="utf-8")))
            with socket.create_connection(address, HANG_TIMEOUT_S) as connection, connection.makefile("rwb") as stream:
                _receive(stream)
                send = partial(_send, stream)
                send("NewSession")
                yield send
        finally:
            process.terminate()


def _send(stream: BinaryIO, command: str, **parameters: Any) -> Any:
    message = json.dumps([0, 0, f"WebDriver:{command}", parameters]).encode()
    stream.write(b"%d:%s" % (len(message), message))
    stream.flush()
    _, _, error, result = _receive(stream)
    assert error is None, error
    return result.get("value", result) if isinstance(result, dict) else result


def _receive(stream: BinaryIO) -> Any:
    length = b""
    while (digit := stream.read(1)).isdigit():
        length += digit
    return json.loads(stream.read(int(length)))
