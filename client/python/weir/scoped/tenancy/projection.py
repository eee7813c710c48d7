from .._service import Service
from .models import AccessLevel


class ProjectionManager(Service):
    def project(self, *, scope_id: str, object_id: str, projected_by: str, access_level: AccessLevel = AccessLevel.READ) -> None:
        self._as(projected_by).scope.project(scope_id, object_id=object_id, level=AccessLevel(access_level).value)

    def revoke_projection(self, *, scope_id: str, object_id: str, revoked_by: str) -> bool:
        self._as(revoked_by).scope.unproject(scope_id, object_id)
        return True
