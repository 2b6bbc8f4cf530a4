"""Errors of databases, with the codes that users of MySQL and of Alibaba Cloud RDS know.

Sources: MySQL 8.0 error message reference (numbers and symbols of the server); Alibaba Cloud, ApsaraDB RDS, API
reference of RestoreTable and CloneDBInstance (names with dots).
"""

from feitian_sim.runtime.service_error import ServiceError

#: ER_CON_COUNT_ERROR: the server is overloaded, or the client's circuit breaker is open. Nothing was done.
TOO_MANY_CONNECTIONS = "1040"
#: ER_ACCESS_DENIED_ERROR.
ACCESS_DENIED = "1045"
#: ER_BAD_FIELD_ERROR.
UNKNOWN_COLUMN = "1054"
#: ER_DUP_ENTRY: there is a row with this primary key.
DUPLICATE_KEY = "1062"
#: ER_NO_SUCH_TABLE.
NO_SUCH_TABLE = "1146"
#: ER_TRANS_CACHE_FULL: the transaction has written too much.
TRANSACTION_TOO_LARGE = "1197"
#: ER_LOCK_WAIT_TIMEOUT: the statement failed, and the transaction stays open.
LOCK_WAIT_TIMEOUT = "1205"
#: ER_LOCK_DEADLOCK: the transaction was rolled back.
DEADLOCK = "1213"
#: ER_OPTION_PREVENTS_STATEMENT: the server is read-only, since it is not the primary.
READ_ONLY = "1290"
#: CR_SERVER_LOST: no reply. The request may have taken effect.
SERVER_LOST = "2013"
#: ER_CLIENT_INTERACTION_TIMEOUT: the server has rolled the transaction back, since its client was silent.
IDLE_TIMEOUT = "4031"
#: Specified restore time is not valid.
INVALID_RESTORE_TIME = "InvalidRestoreTime.Format"
#: The client did not learn in time whether its transaction has committed.
UNKNOWN_OUTCOME = "unknown"

#: After these errors the whole transaction can be retried: none of it has taken effect.
RETRIABLE = (DEADLOCK, LOCK_WAIT_TIMEOUT, READ_ONLY, SERVER_LOST, IDLE_TIMEOUT, TOO_MANY_CONNECTIONS)

#: The codes in answers of servers. Clients make the others, also for a call that the guard denies.
SERVER_ERRORS = (
    ACCESS_DENIED, UNKNOWN_COLUMN, DUPLICATE_KEY, NO_SUCH_TABLE, TRANSACTION_TOO_LARGE, LOCK_WAIT_TIMEOUT, DEADLOCK,
    READ_ONLY, SERVER_LOST, IDLE_TIMEOUT, TOO_MANY_CONNECTIONS,
)  # fmt: skip


class RdsError(ServiceError):
    """A statement or a request has failed."""
