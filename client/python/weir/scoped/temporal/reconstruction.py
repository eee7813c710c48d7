from dataclasses import dataclass
from datetime import datetime, timezone
from typing import Any, Dict, Optional

from .._service import Service


@dataclass(frozen=True)
class ReconstructedState:
    found: bool
    #: The data of an object, or the fields of another record. None before its creation and after its deletion.
    state: Optional[Dict[str, Any]]


class StateReconstructor(Service):
    def at_timestamp(self, target_type: str, target_id: str, at: datetime) -> ReconstructedState:
        entity = "object" if target_id.startswith("obj_") else target_type.lower()
        (past,) = self._reader(target_id).temporal.history_at(entity, target_id, times=[at.astimezone(timezone.utc).isoformat()])["items"]
        state = past.get("state")
        return ReconstructedState(past["found"], state["data"] if state and entity == "object" else state)
