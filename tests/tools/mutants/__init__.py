"""Planted bugs: each must be found by a check. Language models wrote them. The platform knows nothing of them."""
