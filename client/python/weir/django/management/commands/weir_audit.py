"""manage.py weir_audit"""

import itertools
import json
from typing import Any

from ....runtime import pages
from .. import KeyCommand

FILTERS = ("actor_id", "target_id", "action", "since", "until")


class Command(KeyCommand):
    help = "Print the audit entries that the API key can see as lines of JSON, the newest first."

    def add_arguments(self, parser: Any) -> None:
        super().add_arguments(parser)
        parser.add_argument("--limit", type=int, default=50, help="the number of entries (default: 50)")
        for name in FILTERS:
            parser.add_argument("--" + name.replace("_", "-"), help=f"the filter {name} of audit.entries")

    def handle(self, *args: Any, **options: Any) -> None:
        limit = max(0, options["limit"])
        filters = {name: options[name] for name in FILTERS}
        entries = pages(self.client(options["token_file"]).audit.entries, order="-sequence", limit=limit, **filters)
        for entry in itertools.islice(entries, limit):
            self.stdout.write(json.dumps(entry))
