"""A base class for tests."""
