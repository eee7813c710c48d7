from typing import List, Union

from ...runtime import pages
from .._service import Service
from ..identity.principal import Principal


class VisibilityEngine(Service):
    def visible_object_ids(self, principal_id: Union[str, Principal]) -> List[str]:
        user = principal_id.id if isinstance(principal_id, Principal) else principal_id
        return [item["object_id"] for item in pages(self._as(user).access.visible, limit=200)]
