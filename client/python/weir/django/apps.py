"""Registers the app weir.django."""

# Django has no type annotations.
# mypy: disable-error-code="import", allow-subclassing-any

from django.apps import AppConfig


class WeirConfig(AppConfig):
    name = "weir.django"
    label = "weir"
    verbose_name = "Weir"
