"""The campaign that checks that healthy systems survive concurrency."""
