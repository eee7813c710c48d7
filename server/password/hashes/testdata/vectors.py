"""Prints vectors.jsonl: hashes as other systems make them, with low costs.

It needs Django, bcrypt, argon2-cffi and Passlib, and a PostgreSQL server for psql.
"""

import json
import subprocess
from typing import Callable

import argon2
import bcrypt
from django.conf import settings
from django.contrib.auth import hashers
from passlib import hash as passlib

PASSWORDS = ["short", "Cafe\u0301 \u5bc6\u7801 ", "x" * 71 + "\u00e9" + "long" * 20]


def django(name: str, **cost: int) -> Callable[[str], str]:
    hasher = type(name, (getattr(hashers, name + "PasswordHasher"),), cost)()
    return lambda password: hasher.encode(password, hasher.salt())


def pgcrypto(password: str) -> str:
    statements = "create extension if not exists pgcrypto; select crypt(:'password', gen_salt('bf', 4));"
    command = ["psql", "-XAtq", "-v", "password=" + password]
    return subprocess.run(command, input=statements, text=True, check=True, stdout=subprocess.PIPE).stdout.strip()


MAKERS = {
    "bcrypt": lambda p: bcrypt.hashpw(p.encode(), bcrypt.gensalt(4)).decode(),
    "bcrypt of pgcrypto": pgcrypto,
    "bcrypt 2y of Passlib": passlib.bcrypt.using(rounds=4, ident="2y").hash,
    "bcrypt of Django": django("BCrypt", rounds=4),
    "Django bcrypt_sha256": django("BCryptSHA256", rounds=4),
    "Django pbkdf2_sha256": django("PBKDF2", iterations=100),
    "Django pbkdf2_sha1": django("PBKDF2SHA1", iterations=100),
    "Django argon2": django("Argon2", memory_cost=64),
    "argon2id": argon2.PasswordHasher(time_cost=2, memory_cost=67, parallelism=3).hash,
    "argon2i": argon2.PasswordHasher(time_cost=2, memory_cost=32, parallelism=1, type=argon2.Type.I).hash,
    "Passlib scrypt": passlib.scrypt.using(rounds=4).hash,
    "Passlib pbkdf2": passlib.pbkdf2_sha1.using(rounds=100).hash,
    "Passlib pbkdf2-sha256": passlib.pbkdf2_sha256.using(rounds=100).hash,
    "Passlib pbkdf2-sha512": passlib.pbkdf2_sha512.using(rounds=100).hash,
}

settings.configure()
for maker, make in MAKERS.items():
    for text in PASSWORDS:
        print(json.dumps({"maker": maker, "password": text, "hash": make(text)}))
