from typing import List

from ...runtime import pages
from .._service import Service


class VisibilityEngine(Service):
    def visible_object_ids(self, principal_id: str) -> List[str]:
        return [item["object_id"] for item in pages(self._as(principal_id).access.visible, limit=200)]
