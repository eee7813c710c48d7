from enum import Enum


class RuleType(Enum):
    ACCESS = "access"


class RuleEffect(Enum):
    ALLOW = "allow"
    DENY = "deny"


class BindingTargetType(Enum):
    SCOPE = "scope"
    PRINCIPAL = "principal"
    OBJECT_TYPE = "object_type"
    OBJECT = "object"
