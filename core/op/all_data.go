package op

import (
	"reflect"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/fault"
)

// The permissions ReadData and WriteData act only in an operation whose input has all_data: true. The pipeline then
// sets Caller.AllData for that operation, and each decision about an object gives the caller the access of an owner
// in the place of its own.

// AllData is the name of the input member, and of the fact in the audit entries of such a call.
const AllData = "all_data"

// AsksAllData reports whether an input has the member all_data, with the value true.
func AsksAllData(o *Operation, in any) bool {
	return o.allData != nil && in != nil && reflect.ValueOf(in).FieldByIndex(o.allData.index).Bool()
}

// UsesAllData returns the value of Caller.AllData for an input.
func (c *Caller) UsesAllData(o *Operation, in any) bool {
	return AsksAllData(o, in) && c.refuseAllData(o) == nil
}

// UsesAllDataIn is UsesAllData for an input in the log.
func (c *Caller) UsesAllDataIn(o *Operation, logged JSON) bool {
	return o.allData != nil && string(canon.Peek(logged, AllData)) == "true" && c.refuseAllData(o) == nil
}

// MayReadAllData reports whether the caller could run a query with all_data, and so may learn numbers of all objects.
func (c *Caller) MayReadAllData() bool { return c.refuseAllData(&Operation{Kind: KindQuery}) == nil }

// RequireReadData returns an *AccessDenied if a command with all_data needs content that its caller may not read.
func (v *View) RequireReadData(target Target) error {
	if !v.Caller.AllData || v.Caller.Holds(ReadData) {
		return nil
	}

	return Request{Action: "read", Target: target}.demand(*lacksForAllData(ReadData))
}

// refuseAllData returns the denial if the caller cannot run an operation with all_data, and nil otherwise. It depends
// on no object.
func (c *Caller) refuseAllData(o *Operation) *Decision {
	needed := ReadData
	if o.Kind == KindCommand {
		needed = WriteData
	}

	var detail string
	switch {
	case c.Impersonation != nil:
		f := fault.New(fault.PermissionDenied, "all_data cannot be used in an impersonation; end it, or omit all_data")
		return &Decision{Visible: true, Refusal: f, AuditAction: ImpersonationDenied}
	case c.Agent != nil, c.PluginID != "":
		detail = "agents and plugins cannot use all_data; omit it"
	case c.OrgID != "":
		detail = "a key of an organization cannot use all_data; use another key with the header Weir-Org"
	case !c.Holds(needed):
		return lacksForAllData(needed)
	default:
		return nil
	}

	return &Decision{Visible: true, Refusal: fault.New(fault.PermissionDenied, "%s", detail)}
}

func lacksForAllData(p Permission) *Decision {
	f := fault.New(fault.PermissionDenied, "all_data requires the permission %s, which cluster.admin does not "+
		"include; ask a cluster administrator to grant it, or omit all_data", p)

	return &Decision{
		Visible: true, MissingPermissions: []Permission{p}, Refusal: f.With("missing_permissions", []string{string(p)}),
	}
}

// authorizeAllData is Authorize for an input with all_data. The caller need not be a member of the organization that
// the call names.
func authorizeAllData(o *Operation, v View, in any) *Decision {
	if d := v.Caller.refuseAllData(o); d != nil {
		return d
	}

	if v.Branch() != "" {
		const detail = "all_data reaches only live data, so it cannot be used in a branch; omit one of them"
		return &Decision{Visible: true, Refusal: fault.InvalidInput("/"+AllData, "one-of", detail)}
	}

	if org := v.OrgID(); org != "" && org != Personal && !v.Authorizer.InOrg(v.Now, Scope(org), org) {
		return &Decision{}
	}

	v.Caller.AllData = true
	d := authorize(o, v, in)
	d.ByPermission = d.Allowed

	return d
}

// withAllData returns the view for the handler of a query: v itself, or a copy with Caller.AllData.
func withAllData(o *Operation, v *View, in any) (*View, error) {
	if v.Caller.AllData || !AsksAllData(o, in) {
		return v, nil
	}

	if d := v.Caller.refuseAllData(o); d != nil { // one query can run another without Authorize
		return nil, Request{Action: o.Action}.demand(*d)
	}

	all := *v
	all.Caller.AllData = true

	return &all, nil
}

// AllDataLister is implemented by the items of the lists that take all_data. Only their Page has the members denied and
// findings.
type AllDataLister interface{ ListsAllData() }

// isOnlyForData reports whether a field is one of these members in another list.
func isOnlyForData(page reflect.Type, f *reflect.StructField) bool {
	return f.Tag.Get("op") == "ofdata" && !page.Field(0).Type.Elem().Implements(reflect.TypeFor[AllDataLister]())
}
