from dataclasses import dataclass
from typing import Any, Iterable, List

from ...runtime import pages
from .._service import Service


@dataclass(frozen=True)
class TraceEntry:
    id: str
    hash: str
    previous_hash: str
    sequence: int


class AuditQuery(Service):
    """Lists changes, oldest first. Reads and denied requests are omitted."""

    def for_target(self, target_type: str, target_id: str) -> List[TraceEntry]:
        entries = pages(self._reader(target_id).audit.entries, target_id=target_id, outcome="ok", limit=200)
        return _changes(e for e in entries if e.get("target_id") == target_id and (target_type == e["target_type"] or target_type.lower() == e["entity"]))

    def for_actor(self, actor_id: str) -> List[TraceEntry]:
        return _changes(pages(self._as(actor_id).audit.entries, actor_id=actor_id, outcome="ok", limit=200))


def _changes(entries: Iterable[Any]) -> List[TraceEntry]:
    return [TraceEntry(e["id"], e["hash"], e["previous"], e["sequence"]) for e in entries if e["action"] not in ("read", "list", "access_check")]
