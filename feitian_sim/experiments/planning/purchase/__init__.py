"""The smallest purchase with which a design holds the data of a later day."""
