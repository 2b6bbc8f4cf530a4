"""Ports and roles of ODPS."""

MASTER_ROLE = "odps.master"
MASTER_PORT = 8500
FIRST_CLIENT_PORT = 46_000
