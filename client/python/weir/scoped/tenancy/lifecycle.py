from dataclasses import dataclass
from typing import Union

from .._service import Service
from .models import ScopeRole


@dataclass(frozen=True)
class Scope:
    id: str
    name: str
    owner_id: str


class ScopeLifecycle(Service):
    def create_scope(self, *, name: str, owner_id: str) -> Scope:
        return Scope(self._as(owner_id).scope.create(name=name)["id"], name, owner_id)

    def add_member(self, scope_id: Union[str, Scope], *, principal_id: str, role: ScopeRole = ScopeRole.VIEWER, granted_by: str) -> None:
        self._as(granted_by).scope.add_member(scope_id.id if isinstance(scope_id, Scope) else scope_id, principal_id=principal_id, role=ScopeRole(role).value)
