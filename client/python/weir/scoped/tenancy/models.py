from enum import Enum


class ScopeRole(Enum):
    VIEWER = "viewer"
    EDITOR = "editor"
    ADMIN = "admin"
    OWNER = "owner"


class AccessLevel(Enum):
    READ = "read"
    WRITE = "write"
    ADMIN = "admin"
