"""Creates the table of WeirUser."""

# Django has no type annotations.
# mypy: disable-error-code="import", allow-subclassing-any

import uuid

from django.conf import settings
from django.db import migrations, models


class Migration(migrations.Migration):
    initial = True
    dependencies = [migrations.swappable_dependency(settings.AUTH_USER_MODEL)]
    operations = [
        migrations.CreateModel(
            name="WeirUser",
            fields=[
                ("user", models.OneToOneField(settings.AUTH_USER_MODEL, primary_key=True, serialize=False, on_delete=models.CASCADE, related_name="+")),
                ("weir_id", models.CharField(max_length=128, null=True, unique=True)),
                ("idempotency_key", models.UUIDField(default=uuid.uuid4)),
                ("display_name", models.CharField(max_length=255, blank=True)),
            ],
            options={"db_table": "weir_user"},
        ),
    ]
