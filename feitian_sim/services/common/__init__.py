"""Code that several tenant services share."""
