"""A design: a variant of a scenario with its placed data, on which the loss of single units is simulated."""
