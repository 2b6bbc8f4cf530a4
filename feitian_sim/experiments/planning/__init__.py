"""Planning: the smallest purchase, or the value of one key, that meets a scenario's requirements."""
