"""The errors that users of web applications see: HTTP status codes and two client-side errors.

Source: RFC 9110, section 15.
"""

OK = 200
#: The page itself has failed.
PAGE_FAILED = 500
#: The instance that got the request has died or rejected it, and it cannot be retried elsewhere.
BAD_GATEWAY = 502
#: No instance was free in time, an admission policy has rejected the request, or the router's circuit breaker is open.
UNAVAILABLE = 503
#: An instance has not answered in time.
GATEWAY_TIMEOUT = 504
NOT_FOUND = 404

#: No router has answered in time, or none could be reached.
TIMED_OUT = "timed-out"
NO_ROUTER = "no-router"

#: The errors in answers of servers, as texts.
SERVER_ERRORS = tuple(map(str, (NOT_FOUND, PAGE_FAILED, BAD_GATEWAY, UNAVAILABLE, GATEWAY_TIMEOUT)))
