"""The failures that a design survives, the data that it holds, and the survey of its layout."""
