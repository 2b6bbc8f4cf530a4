"""The option ``--trust``."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any, TypeVar

import click

from feitian_sim.trust import Trust, trusting

_Command = TypeVar("_Command", bound=Callable[..., Any])
_REPLAY_HELP = "Allow the scenario in the results folder to execute its code and to read files outside the folder."


def trust_option(text: str = _REPLAY_HELP) -> Callable[[_Command], _Command]:
    """Add ``--trust``, with this help text, to a command. It sets ``Trust.ALL`` until the command ends."""
    return click.option("--trust", is_flag=True, expose_value=False, callback=_grant, help=text)


def _grant(ctx: click.Context, _: click.Parameter, given: bool) -> None:
    if given and not ctx.resilient_parsing:
        # The root context is closed even if a later option is rejected.
        ctx.find_root().with_resource(trusting(Trust.ALL))
