"""manage.py weir_compliance"""

# Django has no type annotations.
# mypy: disable-error-code="import", allow-subclassing-any

from typing import Any

from django.core.management.base import CommandError

from .. import KeyCommand


class Command(KeyCommand):
    help = "Print the compliance report, and fail if it has violations. The API key needs the permission audit.read."

    def handle(self, *args: Any, **options: Any) -> None:
        report = self.client(options["token_file"]).compliance.report()
        self.stdout.write(report["text"])
        if not report["passed"]:
            raise CommandError("the report has violations")
        if not report["complete"]:
            self.stderr.write("the store is too large for one report; run weir compliance run to check all of it")
