"""Registers a subclass of float with the serializers that select an encoder by the exact type of a value.

A program may import them only after it has read a number, so this module imports those that are installed.
"""

from __future__ import annotations

import functools
import importlib
from typing import Any


@functools.lru_cache(maxsize=None)
def register_float(subclass: type) -> None:
    """Make PyYAML, ruamel.yaml and xmlrpc write the subclass like a float."""
    for name in "yaml.representer", "ruamel.yaml.representer":
        module = _optional(name)
        if module:
            _add_representer(module.BaseRepresenter, subclass)

    xmlrpc = _optional("xmlrpc.client")
    if xmlrpc:
        xmlrpc.Marshaller.dispatch[subclass] = xmlrpc.Marshaller.dispatch[float]


def _optional(name: str) -> Any:
    try:
        return importlib.import_module(name)
    except ImportError:
        return None


def _add_representer(representer: Any, subclass: type) -> None:
    """Visit all dumpers, because one that has been customized has its own copy of the table."""
    if float in representer.yaml_representers:
        representer.yaml_representers.setdefault(subclass, _represent)

    for derived in representer.__subclasses__():
        _add_representer(derived, subclass)


def _represent(dumper: Any, number: float) -> Any:
    return dumper.represent_data(float(number))
