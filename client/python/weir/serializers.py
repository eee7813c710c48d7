"""Registers a subclass of float with the serializers that select an encoder by the exact type of a value.

A program may import them only after it has read a number, so this module imports those that are installed.
"""

from __future__ import annotations

import functools
import importlib
import importlib.util
from typing import Any


@functools.lru_cache(maxsize=None)
def register_float(subclass: type) -> None:
    """Make PyYAML, ruamel.yaml and xmlrpc write the subclass like a float."""
    for package in "yaml", "ruamel.yaml":
        module = _optional(package, "representer")
        if module:
            _add_representer(module.BaseRepresenter, subclass)

    xmlrpc = _optional("xmlrpc", "client")
    if xmlrpc:
        xmlrpc.Marshaller.dispatch[subclass] = xmlrpc.Marshaller.dispatch[float]


def _optional(package: str, module: str) -> Any:
    """Return a module of a package, or None. A broken library must not fail a call that the node has committed."""
    try:
        spec = importlib.util.find_spec(package)
        if spec is None or spec.submodule_search_locations is None:
            return None  # a script of the same name must not run

        importlib.import_module(package)  # first, like the program does; the other order can deadlock with its threads
        return importlib.import_module(f"{package}.{module}")
    except Exception:
        return None


def _add_representer(representer: Any, subclass: type) -> None:
    """Visit all dumpers, because one that has been customized has its own copy of the table."""
    if float in representer.yaml_representers:
        representer.yaml_representers.setdefault(subclass, _represent)

    for derived in representer.__subclasses__():
        _add_representer(derived, subclass)


def _represent(dumper: Any, number: float) -> Any:
    return dumper.represent_data(float(number))
