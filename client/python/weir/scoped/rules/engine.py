from dataclasses import dataclass
from typing import Any, Iterable, Mapping, Optional, Tuple

from ...runtime import OMIT
from .._service import Service
from .models import BindingTargetType, RuleEffect, RuleType


@dataclass(frozen=True)
class Rule:
    id: str
    name: str
    effect: RuleEffect
    priority: int


@dataclass(frozen=True)
class EvaluationResult:
    allowed: bool
    deny_rules: Tuple[Rule, ...]
    allow_rules: Tuple[Rule, ...]

    def __bool__(self) -> bool:
        return self.allowed


class RuleStore(Service):
    """Manages rules of the cluster, which needs a user with the permission cluster.admin."""

    def create_rule(self, *, name: str, rule_type: RuleType, effect: RuleEffect, priority: int = 0, created_by: str) -> Rule:
        rule = self._as(created_by).rule.create(name=name, rule_type=rule_type.value, effect=effect.value, priority=priority)
        return Rule(rule["id"], name, effect, priority)

    def bind_rule(self, rule_id: str, *, target_type: BindingTargetType, target_id: str, bound_by: str) -> None:
        self._as(bound_by).rule.bind(rule_id, target_type=target_type.value, target_id=target_id)


class RuleEngine(Service):
    def evaluate(self, *, action: str, principal_id: str, scope_id: Optional[str] = None) -> EvaluationResult:
        """Allow an action if a rule allows it and none denies it."""
        user = self._as(principal_id).principal.me()["id"]
        # The key asks, because a user cannot ask about a scope of others.
        result = self._client.rule.evaluate(action=action, principal_id=user, scope_ids=OMIT if scope_id is None else [scope_id])
        return EvaluationResult(result["allowed"], _rules(result["deny_rules"]), _rules(result["allow_rules"]))


def _rules(rules: Iterable[Mapping[str, Any]]) -> Tuple[Rule, ...]:
    return tuple(Rule(r["rule_id"], r["name"], RuleEffect(r["effect"]), r["priority"]) for r in rules)
