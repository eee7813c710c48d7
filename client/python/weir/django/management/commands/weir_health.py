"""manage.py weir_health"""

from typing import Any

from ... import guard
from .. import StoreCommand


class Command(StoreCommand):
    help = "Check that a node of the store is ready, and in host mode that it accepts the key of the host."

    def handle(self, *args: Any, **options: Any) -> None:
        status, host = guard().health()["status"], guard().host
        if host:
            host.principal.me(admit="objects")
        self.stdout.write(status)
