package op

import (
	"reflect"
	"slices"

	"github.com/weir-store/weir/core/fault"
)

// Access declares who may run an operation. The pipeline evaluates it in the transaction that applies the
// operation, before the handler runs.
type Access struct {
	kind   ruleKind
	action string
	need   Level
	// permissions allow the operation to holders of any one of them. The first is the least
	// powerful.
	permissions []Permission
	// gated operations reject callers without any of the permissions before the target is looked
	// at.
	gated  bool
	target func(in any) Target
	// exempt is the permission whose holders cannot be denied the operation by a rule.
	exempt Permission
	// rulesInHandler operations check the rules themselves.
	rulesInHandler bool
	// imposed operations ignore the rules of their target for holders of a permission.
	imposed bool
	// seenBy are the permissions whose holders get permission-denied instead of not-found.
	seenBy []Permission
	// always selects the calls that need no level, and that no rule can deny.
	always func(v *View, in any) bool
	// auditAction is the action under which the audit trail records a denial.
	auditAction string
	// impersonable commands are allowed during an impersonation.
	impersonable bool
	// delegable commands are allowed to agents, confinable ones also to those in an environment.
	delegable, confinable bool
	inBranches            BranchUse
	// special is the function of Or, and specialFor describes the callers that it allows.
	special    func(v View, in any) *Decision
	specialFor string
	// public is the function of Publicly.
	public func(in any) PublicRead
	// needsCredential is set by PubliclyWithCredential.
	needsCredential bool
	// implied is the function of ImpliedBy.
	implied func(v *View, in any) bool
	// callers and faults are set by InHandler.
	callers string
	faults  []fault.Code
	// inputs are the types that the functions take. Each must be the input type of the operation.
	inputs []reflect.Type
}

// decideSpecial returns the decision of Or; nil if it makes none.
func (a *Access) decideSpecial(v View, in any) *Decision {
	if a.special == nil {
		return nil
	}
	return a.special(v, in)
}

type ruleKind uint8

const (
	ruleNone ruleKind = iota
	ruleOpen
	ruleSystem
	ruleAnyone
	ruleHolds
	ruleMay
)

// Open allows the operation without a credential; the caller's ID is then empty. A command with a
// credential is authorized like any other: the key's permission scopes and the rules apply.
func Open(action string) Access {
	return Access{kind: ruleOpen, action: action}
}

// Internal allows the operation only to the cluster itself.
func Internal(action string) Access {
	return Access{kind: ruleSystem, action: action}
}

// Anyone allows the operation to every active principal. The handler restricts the result to what
// the caller can see.
func Anyone(action string) Access {
	return Access{kind: ruleAnyone, action: action}
}

// Holding allows the operation to holders of any of the given cluster permissions. The first must
// be the least powerful, since it is the one named in a denial. If On sets a target, callers
// without a permission who cannot see the target receive not-found.
func Holding(action string, some ...Permission) Access {
	return Access{kind: ruleHolds, action: action, permissions: some}
}

// May allows the operation to principals that have at least the given level on the target.
func May[In any](action string, need Level, target func(in In) Target) Access {
	return On(Access{kind: ruleMay, action: action, need: need}, target)
}

// OrHolding also allows the operation to holders of a cluster permission.
func (a Access) OrHolding(p Permission) Access {
	a.permissions = append(slices.Clip(a.permissions), p)
	return a
}

// Or lets decide replace the rule for some calls; it returns nil for the others. Its decision also applies to keys of an
// organization, and no rules that deny are checked after it. callers describes the principals that it allows.
func Or[In any](a Access, callers string, decide func(v *View, in In) *Decision) Access {
	a.specialFor, a.special = callers, func(v View, in any) *Decision { return decide(&v, in.(In)) }
	return a.taking(reflect.TypeFor[In]())
}

// On sets the target of an operation that requires no level on it, so that rules about the target
// apply.
func On[In any](a Access, target func(in In) Target) Access {
	a.target = func(in any) Target { return target(in.(In)) }
	return a.taking(reflect.TypeFor[In]())
}

// Refused sets the action under which the audit trail records a denial, instead of access_check.
func (a Access) Refused(trail string) Access {
	a.auditAction = trail
	return a
}

// Impersonable allows a command during an impersonation that permits writes. Use it only for
// commands that change no access rights and involve no secrets.
func (a Access) Impersonable() Access {
	a.impersonable = true
	return a
}

// BeyondRules exempts holders of a cluster permission from rules that deny the operation, so that
// they can always remove rules.
func (a Access) BeyondRules(p Permission) Access {
	a.exempt = p
	return a
}

// Imposed exempts holders of the permissions from the rules and rate limit rules that are bound to the target, so that the members of
// an organization cannot obstruct its host. Rules about the caller still apply. For commands, it has an effect from
// feature.ImposedAccess on.
func (a Access) Imposed() Access {
	a.imposed = true
	return a
}

// SeenBy names permissions that reveal the target in other operations, so that their holders get permission-denied here.
func (a Access) SeenBy(some ...Permission) Access {
	a.seenBy = some
	return a
}

// Always allows the calls for which own returns true, regardless of levels and rules. It is for principals that leave.
func Always[In any](a Access, own func(v *View, in In) bool) Access {
	a.always = func(v *View, in any) bool { return own(v, in.(In)) }
	return a.taking(reflect.TypeFor[In]())
}

func (a Access) taking(input reflect.Type) Access {
	a.inputs = append(slices.Clip(a.inputs), input)
	return a
}

// exempts reports whether Always allows a call. It takes a copy of the view, which other calls then need not allocate.
func (a *Access) exempts(v View, in any) bool { return a.always(&v, in) }

// InHandler documents the check that the handler of an operation for Anyone makes: the callers that it allows, and its faults.
func (a Access) InHandler(callers string, faults ...fault.Code) Access {
	a.callers, a.faults = callers, faults
	return a
}

// RulesInHandler leaves the rules that deny the operation to its handler, which calls View.CheckRules
// after the checks that take precedence.
func (a Access) RulesInHandler() Access {
	a.rulesInHandler = true
	return a
}
