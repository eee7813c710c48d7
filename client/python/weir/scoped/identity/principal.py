from dataclasses import dataclass

from ...runtime import OMIT
from .._service import Service


@dataclass(frozen=True)
class Principal:
    id: str
    kind: str
    display_name: str


class PrincipalStore(Service):
    def create_principal(self, *, kind: str, display_name: str = "") -> Principal:
        """Create a user of Weir for every kind, because a host can act only for users."""
        return Principal(self._client.user.create(display_name=display_name or OMIT)["id"], kind, display_name)
