"""The reference of commands, from their help texts."""

from collections.abc import Iterator

import click

from feitian_sim.cli.main import feitian

from .markup import joined


def render_commands() -> str:
    """Return the page of the commands."""
    context = click.Context(feitian, info_name="feitian", terminal_width=96, **feitian.context_settings)
    return joined("# Commands", "`feitian COMMAND --help` prints the same text as this page.", *_render_help(context))


def _render_help(context: click.Context) -> Iterator[str]:
    yield f"## `{context.command_path}`"
    yield f"```text\n{context.get_help()}\n```"
    if isinstance(context.command, click.Group):
        for name in context.command.list_commands(context):
            command = context.command.get_command(context, name)
            if command and not command.hidden:
                yield from _render_help(click.Context(command, parent=context, info_name=name))
