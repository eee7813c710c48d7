package op

import (
	"errors"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
)

var onlyPublic = fault.Reason("object-only-public", "you have only public access to the object, which allows "+
	"nothing but reading its newest version; ask its owner, or an administrator of the public scope, for more access")

// ExplainToPublic returns the error of a command's handler, with the fault of publicRefusal if it is such a denial. The
// input must name the target, since the reason would otherwise reveal which object another record is about.
func (v *View) ExplainToPublic(err error, target Target) error {
	denied, ok := errors.AsType[*AccessDenied](err)
	if !ok {
		return err
	}

	f := publicRefusal(*v, target, denied.Fault, None)
	if f == nil {
		return err
	}

	explained := *denied
	explained.Fault = f

	return &explained
}

// publicRefusal returns the reason for the denial of a command, if that reports as missing an object that the caller
// reads through a public scope. Otherwise it returns nil. Only the detail changes. The code stays not-found, which
// released programs expect, and commands still decide without public access, so no handler reveals more of the object.
func publicRefusal(v View, target Target, denial *fault.Fault, need Level) *fault.Fault {
	if target.Entity != EntityObject || target.ID == "" || denial == nil || denial.Code != fault.NotFound {
		return nil
	}

	if !feature.PublicRefusals.Enabled(v.Now) {
		return nil
	}

	if org := v.OrgID(); org != "" && org != Personal && !v.Authorizer.Belongs(v.Now, v.Caller.ID, org, v.Time) {
		return nil
	}

	reads := func(v *View) bool { return v.Decide("read", Read, Object(target.ID)).Allowed }
	if !reads(v.WithPublicIn(AnyScope)) || reads(v.WithPublicIn("")) {
		return nil
	}

	f := fault.New(fault.NotFound, "%s", onlyPublic).With("level", Read.String())
	if need > Read {
		return f.With("required_level", need.String())
	}

	return f
}
