from typing import NoReturn

from .._service import Service


class AuditWriter(Service):
    def record(self, *args: object, **kwargs: object) -> NoReturn:
        raise NotImplementedError("only Weir writes the audit trail; it records every change, so remove this call")
