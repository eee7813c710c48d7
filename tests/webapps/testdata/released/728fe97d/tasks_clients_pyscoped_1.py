from datetime import datetime, timezone

from weir.scoped.identity.principal import PrincipalStore
from weir.scoped.objects.manager import ScopedManager
from weir.scoped.storage.sqlite import SQLiteBackend
from weir.scoped.temporal.reconstruction import StateReconstructor

backend = SQLiteBackend("app.db")
backend.initialize()
principals, manager = PrincipalStore(backend), ScopedManager(backend)
alice = principals.create_principal(kind="user", display_name="Alice")
bob = principals.create_principal(kind="user", display_name="Bob")

report, _ = manager.create(object_type="report", owner_id=alice.id, data={"status": "draft"})
before = datetime.now(timezone.utc)
report, _ = manager.update(report.id, principal_id=alice.id, data={"status": "final"})
print(report.current_version, manager.get(report.id, principal_id=bob.id))    # 2 None
print(StateReconstructor(backend).at_timestamp("report", report.id, before).state)
