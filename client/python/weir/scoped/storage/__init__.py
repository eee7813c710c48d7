"""The connection to Weir."""
