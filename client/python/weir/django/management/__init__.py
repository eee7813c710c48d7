"""The base of the commands of weir.django."""

# Django has no type annotations.
# mypy: disable-error-code="import", allow-subclassing-any

import copy
import os
from typing import Any

from django.core.management.base import BaseCommand, CommandError

from ...adapter import read_key
from ...api import Client
from ...errors import Problem, Unreachable
from .. import guard


class StoreCommand(BaseCommand):
    """Reports the errors of the store in one line, with exit status 1."""

    def execute(self, *args: Any, **options: Any) -> Any:
        try:
            return super().execute(*args, **options)
        except Unreachable as error:
            raise CommandError(f"the store is unreachable: {error}") from error
        except Problem as problem:
            raise CommandError(str(problem)) from problem


class KeyCommand(StoreCommand):
    """A command that needs an API key."""

    def add_arguments(self, parser: Any) -> None:
        parser.add_argument("--token-file", help="the file with the API key (default: WEIR_TOKEN, or else the key of the host)")

    def client(self, token_file: Any) -> Client:
        try:
            token = os.environ.get("WEIR_TOKEN", "").strip() if token_file is None else read_key(token_file)
        except (OSError, ValueError) as error:
            raise CommandError(f"--token-file: {error}") from error
        client = guard().anonymous.with_token(token) if token else guard().host
        if client is None:
            raise CommandError("no API key was given; set WEIR_TOKEN, or pass --token-file")
        patient = copy.copy(client)
        patient.wait_for_limits = True  # a command serves no request
        return patient
