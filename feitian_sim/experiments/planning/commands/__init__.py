"""The studies ``feitian assess`` and ``feitian durability``, and the tasks that any engine can execute for them."""
