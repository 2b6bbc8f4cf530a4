"""The ports of Dayu's processes, and the role names that fault injection uses to target them."""

MASTER_PORT = 7700
#: Of the operators inside a master.
MOVES_PORT = 7701
NODE_PORT = 7710
SOURCE_PORT = 7715
OPERATOR_PORT = 7720

MASTER_ROLE = "dayu.master"
NODE_ROLE = "dayu.node"
#: The machine from which all packages come.
SOURCE_ROLE = "dayu.source"
#: Suffix of a module's name: its package on a machine, which is installed like a process.
PACKAGE = ".package"


def format_master_address(machine: str) -> str:
    """The address of the master on a machine."""
    return f"tcp://{machine}:{MASTER_PORT}"


def format_node_address(machine: str) -> str:
    """The address of a machine's node daemon."""
    return f"tcp://{machine}:{NODE_PORT}"
