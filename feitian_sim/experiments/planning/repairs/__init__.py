"""The repairs and moves of a design: their times, their effect on clients, and the data that they move."""
