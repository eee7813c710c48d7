package op

// Available reports whether the caller's credential can be used for an operation with some input. It
// is for lists of operations; Authorize decides about each call.
func Available(o *Operation, c *Caller) bool {
	switch {
	case c.deniedByImpersonation(o) || !c.Permits(o):
		return false
	case o.rule.special != nil:
		return true
	}
	return (c.OrgID == "" || !clusterWide(o)) && (o.rule.kind != ruleHolds || c.HoldsAny(o.Permissions...))
}
