from dataclasses import dataclass
from typing import Any, Dict, Mapping, Optional, Tuple

from ...errors import Problem
from ...runtime import OMIT
from .._service import Service


@dataclass(frozen=True)
class ScopedObject:
    id: str
    object_type: str
    owner_id: str
    current_version: int


@dataclass(frozen=True)
class ObjectVersion:
    object_id: str
    version: int
    data: Dict[str, Any]


class ScopedManager(Service):
    def create(self, *, object_type: str, owner_id: str, data: Dict[str, Any]) -> Tuple[ScopedObject, ObjectVersion]:
        return _pair(self._as(owner_id).object.create(type=object_type, data=data))

    def update(self, object_id: str, *, principal_id: str, data: Dict[str, Any], change_reason: str = "") -> Tuple[ScopedObject, ObjectVersion]:
        return _pair(self._as(principal_id).object.update(object_id, data=data, reason=change_reason or OMIT))

    def get(self, object_id: str, *, principal_id: str) -> Optional[ScopedObject]:
        """Return the object to its owner, and None to all others."""
        try:
            found = self._as(principal_id).object.get(object_id)
        except Problem as problem:
            not_a_host = problem.status == 403 and any(item.get("header") == "X-Act-As" for item in problem.errors)
            if not_a_host or problem.status not in (400, 403, 404):
                raise
            return None
        return _pair(found)[0] if found["owner_id"] == principal_id else None

    def tombstone(self, object_id: str, *, principal_id: str, reason: str = "") -> None:
        self._as(principal_id).object.delete(object_id, reason=reason or OMIT)


def _pair(o: Mapping[str, Any]) -> Tuple[ScopedObject, ObjectVersion]:
    return ScopedObject(o["id"], o["type"], o["owner_id"], o["version"]), ObjectVersion(o["id"], o["version"], o.get("data", {}))
