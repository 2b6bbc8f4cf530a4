"""`feitian dayu serve`: the token, the answers, and turns with the command line."""

import json
import shlex
import signal
import socket
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest

from feitian_sim.cli.exit_codes import ExitCode
from feitian_sim.cli.main import invoke
from feitian_sim.experiments.rollouts.rollout import Source, apply, load_rollout, resume_or_start
from feitian_sim.report.console.server import create_application
from tests.support.dayu.tiny_rollout import TEXT, tiny_rollout
from tests.support.report.browser import tab

TOKEN = {"Authorization": "Bearer secret"}


@pytest.fixture
def source(tmp_path: Path) -> Source:
    """A rollout with two gates."""
    return Source(tiny_rollout(tmp_path), output=tmp_path / "out")


def client_of(source: Source) -> Any:
    resume_or_start(source, None, None)
    return create_application(source, None, "secret").test_client()


def answer(client: Any, text: str) -> Any:
    digest = client.get("/status", headers=TOKEN).json["digest"]
    return client.post("/answer", json={"answer": text, "digest": digest}, headers=TOKEN)


def digest_of_the_command_line(source: Source, *answers: Any) -> str:
    return apply(Source(source.file, output=source.output / "alone"), answers, None, None, request=True).kept.digest


@pytest.fixture
def served(source: Source) -> Iterator[dict[str, Any]]:
    """The output of the command while it serves."""
    arguments = ["dayu", "serve", str(source.file), "-o", str(source.output), "--port", "0", "--json", "--no-figures"]
    with subprocess.Popen(
        [sys.executable, "-m", "feitian_sim", *arguments], stdout=subprocess.PIPE, text=True
    ) as process:
        try:
            lines = []
            for line in process.stdout:
                lines.append(line)
                if line.startswith("}"):
                    break
            yield json.loads("".join(lines))
        finally:
            process.send_signal(signal.SIGTERM)


@pytest.mark.slow
def test_a_rollout_started_on_the_page_and_ended_on_the_command_line(
    source: Source, browser: Any, served: dict[str, Any]
):
    from playwright.sync_api import expect

    assert served["address"].startswith("http://127.0.0.1:")
    with tab(browser, expected_error="401") as page:
        page.goto(served["address"])
        expect(page.locator("#cover")).to_contain_text("Enter the token")
        for token in ("错 wrong", served["token"]):
            page.fill("#token", token)
            page.keyboard.press("Enter")
            if token != served["token"]:
                expect(page.locator("#cover")).to_contain_text("That is not the token")
        expect(page.locator("#gate")).to_contain_text("kuafu.proxy 1.1 runs on r0/m0")
        expect(page.locator("#legend")).to_contain_text("waits:2▶in this step:1")
        expect(page.locator("#gate .planned")).to_contain_text("2 machines")
        page.get_by_role("button", name="Continue").click()
        expect(page.locator("#gate")).to_contain_text("runs on r0/m1, r0/m2")

        command = ["dayu", "apply", str(source.file), "-o", str(source.output), "--answer", "go", "-q", "--no-figures"]
        assert invoke(command) == ExitCode.DONE
        # The page notices by itself.
        expect(page.locator("#outcome")).to_have_text("done")
        expect(page.locator("#legend")).to_contain_text("1.1:3")
        digest = digest_of_the_command_line(source, "go", "go")
        assert load_rollout(source).kept.digest == digest
        expect(page.locator("#origin")).to_contain_text(digest[:12])


@pytest.mark.release
def test_roll_back_needs_a_confirmation_and_the_commands_of_the_page_work(source, browser, served):
    from playwright.sync_api import expect

    with tab(browser, expected_error="ERR_CONNECTION_REFUSED") as page:
        page.goto(served["address"])
        page.fill("#token", served["token"])
        page.keyboard.press("Enter")
        expect(page.locator("#gate")).to_contain_text("(up to the open gate)")
        shown = page.evaluate(
            "async token => (await fetch('run', {headers: {Authorization: `Bearer ${token}`}})).json()", served["token"]
        )
        assert invoke([*shlex.split(shown["why"])[1:], "--fact", "dayu.gate_waits:0", "-q"]) == ExitCode.DONE
        dialog, roll_back = page.get_by_role("dialog"), page.locator(".answers").get_by_role("button", name="Roll back")
        for key in ("Escape", "Enter"):
            roll_back.click()
            expect(dialog).to_contain_text("Roll back?")
            page.keyboard.press(key)
            expect(dialog).to_be_hidden()
            expect(roll_back).to_be_enabled()
        assert load_rollout(source).kept.all_answers == []
        page.get_by_role("button", name="Pause", exact=True).click()
        expect(page.locator("#outcome")).to_have_text("paused", timeout=30_000)
        roll_back.click()
        dialog.get_by_role("button", name="Roll back").click()
        expect(page.locator("#outcome")).to_have_text("rolled back", timeout=30_000)
        expect(page.locator("#gate")).to_contain_text("pause, rollback")
        expect(page.get_by_text(str(load_rollout(source).results_folder), exact=True)).to_be_visible()

        page.route("**/status", lambda route: route.abort("connectionrefused"))
        port = served["address"].rstrip("/").rpartition(":")[2]
        command = f"feitian dayu serve {source.file} -o {source.output} --port {port}"
        expect(page.locator("#gate code")).to_have_text(command)


@pytest.mark.slow
@pytest.mark.parametrize("answers", [("go", "go"), ("go", "rollback"), ("pause", "go"), ("go", "go", "rollback")])
def test_the_page_alone_gives_the_digest_of_the_command_line(source: Source, answers: tuple[Any, ...]):
    client, alone = client_of(source), Source(source.file, output=source.output / "alone")
    for reported in answers:
        offers = client.get("/run", headers=TOKEN).json["rollout"]["offers"]
        assert {"answer": reported, "rejection_reason": ""} in offers
        assert answer(client, reported).json == {
            "digest": apply(alone, (reported,), None, None, request=True).kept.digest
        }
    assert client.get("/run", headers=TOKEN).status_code == 200


@pytest.mark.slow
def test_nothing_is_reported_or_done_without_the_token(source: Source):
    client = client_of(source)
    assert "kuafu.proxy" not in client.get("/").text
    for headers in ({}, {"Authorization": "Bearer other"}, {"Authorization": "Bearer é"}):
        assert client.get("/run", headers=headers).status_code == 401
        sent = {"answer": "go", "digest": load_rollout(source).kept.digest}
        assert client.post("/answer", json=sent, headers=headers).status_code == 401
    assert client.get("/run", headers=TOKEN | {"Host": "other.example"}).status_code == 400
    assert answer(client, "jump").status_code == 400
    assert load_rollout(source).kept.answers == ()


@pytest.mark.slow
def test_an_answer_to_a_gate_that_is_gone_is_not_used_for_the_next(source: Source):
    client = client_of(source)
    seen = load_rollout(source).kept.digest
    apply(source, ("go",), None, None, request=True)
    reply = client.post("/answer", json={"answer": "go", "digest": seen}, headers=TOKEN)
    assert (reply.status_code, load_rollout(source).kept.answers) == (409, ("go",))
    assert "your answer was not used" in reply.json["error"]


def test_a_version_without_a_rollback_says_so(source: Source):
    text = TEXT.replace("'1.1'}]", "'1.1', can_roll_back: false}]", 1).replace(
        "strategy: {", "strategy: {on_alarm: pause, "
    )
    source.file.write_text(text, encoding="utf-8")
    client = client_of(source)
    offers = client.get("/run", headers=TOKEN).json["rollout"]["offers"]
    assert {"answer": "rollback", "rejection_reason": "kuafu 1.1 cannot be rolled back"} in offers
    assert answer(client, "rollback").status_code == 409


def test_a_port_in_use_is_rejected_before_anything_runs(source: Source, capsys: pytest.CaptureFixture[str]):
    with socket.create_server(("127.0.0.1", 0)) as taken:
        port = taken.getsockname()[1]
        assert invoke(["dayu", "serve", str(source.file), "-o", str(source.output), "--port", str(port)]) == 2
    assert f"port {port} is in use: choose another with --port" in capsys.readouterr().err
    assert not source.output.exists()
