"""From YAML text to plain data, with the position of every key."""
