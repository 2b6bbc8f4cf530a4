"""Errors of ODPS, with the codes that users of the real service know.

Source: Alibaba Cloud, MaxCompute, "Error code overview" and "SQL errors".
"""

from feitian_sim.runtime.service_error import ServiceError

#: The text is no statement of the dialect.
PARSE = "ODPS-0130161"
#: A column, a function or a type that does not fit.
SEMANTICS = "ODPS-0130071"
NO_TABLE = "ODPS-0130131"
#: A statement that changes tables could not do so.
DDL = "ODPS-0110061"
#: A row on which the statement cannot be computed, such as a text that is no number; or a lack of memory.
RUNTIME = "ODPS-0121095"
NO_PROJECT = "ODPS-0420111"
FORBIDDEN = "ODPS-0130013"
#: The project would exceed its storage quota.
QUOTA = "QuotaExceeded"
#: Result rows were requested, but only statistics are known of some table. This exists only in a simulation.
NO_ROWS = "NoRows"
#: The job of a query has failed for a reason that is not in the query.
FAILED = "ODPS-0010000"
#: The master is overloaded, or the client's circuit breaker is open: nothing was done. Source: PyODPS, odps.errors.
UNAVAILABLE = "ServiceUnavailable"
#: No master answered in time. Whether the statement was executed is unknown.
TIMEOUT = "RequestTimeout"

#: The codes that servers return. Clients generate the others, also for a call that the guard denies.
SERVER_ERRORS = (PARSE, SEMANTICS, NO_TABLE, DDL, RUNTIME, NO_PROJECT, QUOTA, NO_ROWS, FAILED, UNAVAILABLE)


class OdpsError(ServiceError):
    """Error of a statement."""
