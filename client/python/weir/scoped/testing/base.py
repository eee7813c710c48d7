import unittest
from functools import cached_property
from typing import Any, Dict, Optional

from ..identity.principal import Principal, PrincipalStore
from ..objects.manager import ScopedManager, ScopedObject
from ..storage.sqlite import SQLiteBackend


class ScopedTestCase(unittest.TestCase):
    """Each test gets its own backend and users at their first use, so that setUp needs no call of super."""

    backend = cached_property(lambda self: SQLiteBackend(":memory:"))
    manager = cached_property(lambda self: ScopedManager(self.backend))
    user_a = cached_property(lambda self: PrincipalStore(self.backend).create_principal(kind="user", display_name="User A"))
    user_b = cached_property(lambda self: PrincipalStore(self.backend).create_principal(kind="user", display_name="User B"))

    def create_object(self, object_type: str, owner: Principal, data: Optional[Dict[str, Any]] = None) -> ScopedObject:
        return self.manager.create(object_type=object_type, owner_id=owner.id, data=data or {})[0]

    def read_object(self, object_id: str, *, as_principal: Principal) -> Optional[ScopedObject]:
        return self.manager.get(object_id, principal_id=as_principal.id)
