from dataclasses import dataclass
from datetime import datetime, timezone
from typing import Any, Tuple, Union

from ...runtime import OMIT
from .._service import Service
from ..audit.query import TraceEntry


@dataclass(frozen=True)
class RollbackResult:
    success: bool
    rolled_back: Tuple[str, ...]
    rollback_trace_ids: Tuple[str, ...]

    def __bool__(self) -> bool:
        return self.success


class RollbackExecutor(Service):
    """Restores earlier content as a new version, also if the target was changed since."""

    def rollback_action(self, trace_id: Union[str, TraceEntry], *, actor_id: str, reason: str = "") -> RollbackResult:
        return self._run(actor_id, reason, entry_id=getattr(trace_id, "id", trace_id), mode="overwrite")

    def rollback_cascade(self, trace_id: Union[str, TraceEntry], *, actor_id: str, reason: str = "") -> RollbackResult:
        return self._run(actor_id, reason, entry_id=getattr(trace_id, "id", trace_id), mode="overwrite", cascade=True)

    def rollback_to_timestamp(self, target_type: str, target_id: str, at: datetime, *, actor_id: str, reason: str = "") -> RollbackResult:
        return self._run(actor_id, reason, target=target_id, at=at.astimezone(timezone.utc).isoformat())

    def _run(self, actor_id: str, reason: str, **selection: Any) -> RollbackResult:
        result = self._as(actor_id).rollback.create(reason=reason or OMIT, **selection)
        return RollbackResult(result["success"], tuple(result["rolled_back"]), tuple(result["rollback_trace_ids"]))
