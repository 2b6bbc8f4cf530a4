"""Flask server for Dayu's page, which shows a step-by-step rollout and accepts the operator's decisions.

It listens on loopback only. The page itself contains no run data. Every other request needs the token in a header, which
pages of other sites cannot send. All state is in the rollout folder, so the operator can switch between the page and the
command line.
"""

import errno
import hmac
import secrets
import socket
from collections.abc import Iterator
from contextlib import contextmanager
from threading import Lock
from typing import Any, get_args

from flask import Flask, request
from flask.typing import ResponseReturnValue
from werkzeug.exceptions import HTTPException
from werkzeug.serving import BaseWSGIServer, WSGIRequestHandler, make_server

from feitian_sim.dayu.config import Answer
from feitian_sim.experiments.rollouts.rollout import Source, apply, list_last_planned_batches, load_rollout
from feitian_sim.experiments.runs.progress import Progress
from feitian_sim.experiments.studies.result import Render
from feitian_sim.kernel import EnvironmentFailure
from feitian_sim.kernel.errors import FeitianError
from feitian_sim.report.console.gate import build_gate_document
from feitian_sim.report.console.page import render_html

HOST = "127.0.0.1"
_HEADERS = {"Cache-Control": "no-store", "X-Frame-Options": "DENY", "X-Content-Type-Options": "nosniff"}


def generate_token() -> str:
    """A random, unguessable token."""
    return secrets.token_hex(12)


class _Operator:
    """Handlers of the requests about one rollout."""

    def __init__(self, source: Source, render: Render | None) -> None:
        self._source = source
        self._render = render
        # The folder is resolved once: the page polls each second, and a scenario is slow to read.
        self._folder = Source(load_rollout(source).folder)
        self._answering = Lock()
        self._done_ratio: float | None = None

    def run(self) -> ResponseReturnValue:
        with self._answering:
            steered = load_rollout(self._source)
            document = build_gate_document(steered, list_last_planned_batches(self._source, steered.kept))
        # On the same port, the open page finds the server again.
        return document | {"serve": self._source.format_command("serve", "--port", request.environ["SERVER_PORT"])}

    def serve_status(self) -> ResponseReturnValue:
        return {"digest": load_rollout(self._folder).kept.digest, "progress": self._done_ratio}

    def answer(self) -> ResponseReturnValue:
        sent = request.get_json()
        answer, digest = (sent.get(key) if isinstance(sent, dict) else None for key in ("answer", "digest"))
        if answer not in get_args(Answer) or not isinstance(digest, str):
            return {"error": f"Send the digest of the run, and one of the answers {', '.join(get_args(Answer))}."}, 400
        if not self._answering.acquire(blocking=False):
            return {"error": "Another answer is being applied. Check its result first."}, 409
        try:
            self._done_ratio = 0.0
            found = apply(self._source, (answer,), self._render, self._notify, request=True, seen=digest)  # type: ignore[arg-type]
        finally:
            self._done_ratio = None
            self._answering.release()
        return {"digest": found.kept.digest}

    def _notify(self, progress: Progress) -> None:
        self._done_ratio = progress.done_ratio


def create_application(source: Source, render: Render | None, token: str) -> Flask:
    """The web application for a rollout that has started."""
    app = Flask(__name__, static_folder=None)
    # Reject other host names, to prevent DNS rebinding.
    app.config.update(TRUSTED_HOSTS=[HOST, "localhost"], MAX_CONTENT_LENGTH=1024)
    operator, page = _Operator(source, render), render_html(None)
    app.add_url_rule("/", "page", lambda: page)
    app.add_url_rule("/run", view_func=operator.run)
    app.add_url_rule("/status", view_func=operator.serve_status)
    app.add_url_rule("/answer", view_func=operator.answer, methods=["POST"])

    @app.before_request
    def check_token() -> ResponseReturnValue | None:
        given = request.headers.get("Authorization", "").encode()
        if request.path == "/" or hmac.compare_digest(given, f"Bearer {token}".encode()):
            return None
        return {"error": "That is not the token. Enter the one that feitian dayu serve printed when it was started."}, 401

    @app.after_request
    def add_headers(response: Any) -> Any:
        response.headers.update(_HEADERS)
        return response

    app.register_error_handler(FeitianError, lambda error: ({"error": str(error)}, 409))
    app.register_error_handler(HTTPException, lambda error: ({"error": error.description}, error.code))
    return app


@contextmanager
def listen_on_loopback(port: int) -> Iterator[socket.socket]:
    """Yield a socket listening on loopback; port 0 picks a free port. Raises EnvironmentFailure on error."""
    try:
        opened = socket.create_server((HOST, port))
    except OSError as error:
        problem = "is in use" if error.errno == errno.EADDRINUSE else f"cannot be used ({error.strerror})"
        raise EnvironmentFailure(
            f"port {port} {problem}: choose another with --port N, or any free one with --port 0"
        ) from None
    with opened:
        yield opened


class _QuietHandler(WSGIRequestHandler):
    def log_request(self, *_: Any) -> None:
        """Log nothing: the page polls each second."""


def create_wsgi_server(opened: socket.socket, app: Flask) -> BaseWSGIServer:
    """A WSGI server for an application on a listening socket."""
    port = opened.getsockname()[1]
    return make_server(HOST, port, app, threaded=True, request_handler=_QuietHandler, fd=opened.fileno())
