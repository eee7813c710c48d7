"""The table that maps the users of Django to those of Weir."""

# Django has no type annotations.
# mypy: disable-error-code="import", allow-subclassing-any

import uuid
from typing import Any

from django.conf import settings
from django.db import models, router

from ..api import Client
from ..runtime import OMIT


class WeirUser(models.Model):
    """The row is stored before the call of user.create. So concurrent first requests, and the next one
    after a crash, repeat the same call with the same idempotency key and get the same user."""

    user = models.OneToOneField(settings.AUTH_USER_MODEL, primary_key=True, on_delete=models.CASCADE, related_name="+")
    #: Null until user.create has responded.
    weir_id = models.CharField(max_length=128, null=True, unique=True)
    idempotency_key = models.UUIDField(default=uuid.uuid4)
    display_name = models.CharField(max_length=255, blank=True)

    class Meta:
        db_table = "weir_user"

    @classmethod
    def id_for(cls, user: Any, host: Client) -> str:
        rows = cls.objects.using(router.db_for_write(cls))  # a replica may not have the row yet
        name = "".join(c for c in str(user.get_username()) if c.isprintable()).strip()[:255]
        row, _ = rows.get_or_create(user_id=user.pk, defaults={"display_name": name})
        if row.weir_id is None:
            created = host.user.create(display_name=row.display_name or OMIT, idempotency_key=str(row.idempotency_key))
            # The first result stays, even if the store has forgotten the key since then.
            if rows.filter(pk=row.pk, weir_id=None).update(weir_id=created["id"]):
                return created["id"]
            return str(rows.get(pk=row.pk).weir_id or created["id"])  # a transaction may not see the other update
        return str(row.weir_id)
