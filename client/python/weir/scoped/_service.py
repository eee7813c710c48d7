from ..api import Client
from ..runtime import pages
from .storage.sqlite import SQLiteBackend


class Service:
    """The base of all stores. audit_writer is ignored, because Weir records every change itself."""

    def __init__(self, backend: SQLiteBackend, audit_writer: object = None):
        self._backend, self._client = backend, backend._client  # the backend keeps its node running

    def _as(self, user: str) -> Client:
        """Return the client that acts for a user. An empty ID raises ValueError."""
        return self._client.acting_as(user)

    def _reader(self, id: str) -> Client:
        """Return a client that can read the past of a record: the key if it has audit.read, else the owner of an object."""
        if not id.startswith("obj_") or "audit.read" in self._client.principal.me().get("permissions", ()):
            return self._client
        owner = next((item["principal_id"] for item in pages(self._client.access.who, id) if item["level"] == "owner"), None)
        return self._as(owner or self._client.object.get_tombstone(id)["tombstoned_by"])
