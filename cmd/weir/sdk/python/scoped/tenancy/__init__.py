"""Scopes and shares."""
