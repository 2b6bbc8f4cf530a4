"""ODPS load: clients that run SQL statements and record the first result of each."""

import re
from collections.abc import Generator, Iterator
from typing import Any

from feitian_sim.kernel import ScenarioError, Simulation, limits
from feitian_sim.kernel.settings.data_files import read_text
from feitian_sim.services.odps.errors import OdpsError
from feitian_sim.services.odps.facts import AnswerRead, SetupStatement, StatementFailed
from feitian_sim.services.odps.loads.config import OdpsQueriesLoad
from feitian_sim.services.odps.rows import as_csv
from feitian_sim.services.odps.sql import SqlError
from feitian_sim.services.odps.sql.statements import tokenize_script
from feitian_sim.services.odps.wiring import OdpsCell
from feitian_sim.workloads.context import LoadContext
from feitian_sim.workloads.load_driver import Ended, LoadDriver
from feitian_sim.workloads.readiness import watch_start

_USER = "odps-queries"
_NAME = re.compile(r"--\s*name:\s*(\S+)")


def split_statements(text: str) -> Iterator[tuple[str, str]]:
    """Split a script into (name, statement) pairs.

    The name comes from the comment before the statement; otherwise it is the statement's number. After an unclosed quote
    or comment, the rest of the script is one statement, which fails when it is run.
    """
    try:
        tokens, is_open = tokenize_script(text), False
    except SqlError as error:
        before = text.split("\n")[: error.line]
        tokens, is_open = tokenize_script("\n".join([*before[:-1], before[-1][: error.column - 1]])), True
    start = number = 0
    ends = [token.start for token in tokens if token.token_type.name == "SEMICOLON"]
    for end in (*ends, len(text)):
        piece, start = text[start:end], end + 1
        if (is_open and end == len(text)) or tokenize_script(piece):
            number += 1
            named = _NAME.search(piece)
            yield named.group(1) if named else str(number), piece.strip()


def _is_setup(text: str) -> bool:
    """Whether a statement creates a table without running a query."""
    try:
        words = [token.token_type.name for token in tokenize_script(text)]
    except SqlError:
        return False
    return words[:1] == ["CREATE"] and "SELECT" not in words


class QueryClients:
    """A running ``odps-queries`` load: its clients and the statements that they share."""

    def __init__(self, config: OdpsQueriesLoad, name: str) -> None:
        self.config = config
        self.name = name
        # Where each statement starts in its file, formatted for error messages.
        self._places: dict[str, str] = {}

    def setup(self, context: LoadContext) -> None:
        """See :class:`RunningLoad`."""
        config = self.config
        self._sim: Simulation = context.sim
        self._cell = context.cell(OdpsCell)
        self._statements = list(config.queries.items()) if config.file is None else self._read(context, config.file)
        for name, text in self._statements:
            if _is_setup(text):
                self._sim.emit(SetupStatement(self.name, name))
        self._draws = context.stream(self.name, "statements", "choice")
        workers = config.count_clients(len(context.datacenter.machines)) or 1
        self._clients = [
            self._cell.create_client_for(endpoint, config.project, _USER, f"{self.name}-{number}", self.name)
            for number, endpoint in enumerate(context.endpoints(self.name, min(workers, 16), _USER))
        ]
        self._wants_rows = self._cell.has_rows(config.project) if config.answers is None else config.answers
        # Statements whose answer is kept already.
        self._kept: dict[str, None] = {}
        self._number = 0
        self._driver = LoadDriver.of(context, self.name, self._start, config)

    def _read(self, context: LoadContext, file: str) -> list[tuple[str, str]]:
        script = read_text(context.data_file(file), limits.SCRIPT_CHARACTERS)
        found = list(split_statements(script))
        names = [name for name, _ in found]
        start = 0
        for name, text in found:
            start = script.index(text, start)
            line = script.count("\n", 0, start) + 1
            self._places[name] = f" (line 1 of the statement is line {line} of {file})"
            start += len(text)
        for name in self.config.only:
            if name not in names:
                raise ScenarioError(f"load {self.name}: {file} has no statement {name} (it has {', '.join(names)})")
        wanted = [statement for statement in found if not self.config.only or statement[0] in self.config.only]
        if not wanted:
            raise ScenarioError(f"load {self.name}: {file} has no statement")
        return wanted

    def start(self) -> None:
        """See :class:`RunningLoad`."""
        start = watch_start(self._sim, self.name, "ODPS", self._driver.start)
        self._sim.call_at(self.config.start, self._cell.when_ready, start)

    def check(self) -> list[str]:
        """See :class:`RunningLoad`."""
        return self._driver.check()

    def _start(self, worker: int, ended: Ended) -> None:
        if self.config.order == "round-robin":
            number, self._number = self._number, self._number + 1
        else:
            number = self._draws.integer(len(self._statements))
        name, text = self._statements[number % len(self._statements)]
        self._sim.process(self._run(worker, name, text, ended))

    def _run(self, worker: int, name: str, text: str, ended: Ended) -> Generator[Any, Any]:
        client = self._clients[worker % len(self._clients)]
        try:
            answer = yield from client.run(text, name=name, wants_rows=self._wants_rows)
        except OdpsError as error:
            self._keep(name, 0, f"{error}{self._places.get(name, '')}\n")
            self._sim.emit(StatementFailed(self.name, name, error.code, error.text + self._places.get(name, "")))
            ended(False)
            return
        if answer.table is not None:
            self._keep(name, answer.table.num_rows, as_csv(answer.table.slice(0, self.config.keep)))
        ended(True)

    def _keep(self, name: str, rows: int, text: str) -> None:
        if name not in self._kept and self.config.keep:
            self._kept[name] = None
            self._sim.emit(AnswerRead(self.name, name, rows, text))
