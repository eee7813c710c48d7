from __future__ import annotations

import os
import threading
import time
import weakref
from typing import NoReturn, Optional, Union

from ...api import Client
from ...testing import Store


class _Node:
    """A node that runs until no backend refers to it, or the program ends."""

    def __init__(self, folder: Optional[str]):
        deadline = time.monotonic() + 10
        while True:
            try:
                store = Store(folder)
                break
            except RuntimeError as error:  # the node of a killed program needs a moment to stop
                if "is in use" not in str(error) or time.monotonic() > deadline:
                    raise
                time.sleep(0.2)
        self.client = store.root
        weakref.finalize(self, store.close)


#: Backends with the same folder share a node, because only one can use it.
_nodes: weakref.WeakValueDictionary[str, _Node] = weakref.WeakValueDictionary()
_starting = threading.Lock()


class SQLiteBackend:
    """Connects to WEIR_SERVER with WEIR_TOKEN. Without them it starts a node with its data in the folder path."""

    def __init__(self, path: Union[str, os.PathLike[str]] = ":memory:"):
        if os.path.isfile(path):
            raise ValueError(f"{os.fspath(path)} is a file, and databases of pyscoped are not read; name a folder for the data")
        server, token = os.environ.get("WEIR_SERVER"), os.environ.get("WEIR_TOKEN")
        if bool(server) != bool(token):
            raise ValueError("only one of WEIR_SERVER and WEIR_TOKEN is set; set both, or neither to start a node")
        if not server and os.fspath(path) in (":memory:", ""):
            self._node = _Node(None)
        elif not server:
            folder = os.path.realpath(path)
            with _starting:
                self._node = _nodes[folder] = _nodes.get(folder) or _Node(folder)
        self._client = Client(server, token) if server else self._node.client

    def initialize(self) -> None:
        """Check that the store accepts the key."""
        self._client.principal.me()

    def fetch_all(self, *args: object, **kwargs: object) -> NoReturn:
        raise NotImplementedError("Weir does not run SQL; use object.list or object.versions of weir.Client")
