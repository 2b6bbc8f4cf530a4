"""Renders a report for a terminal, as an HTML page, or in a notebook. No renderer knows a kind of study."""
