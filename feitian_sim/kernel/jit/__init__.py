"""Numeric inner loops that are interpreted in small runs and compiled with numba in large ones.

:mod:`.compiled` has the decorator and the rules for such loops. The other modules forecast whether compilation pays,
drive the compiler, and protect its cache.
"""
