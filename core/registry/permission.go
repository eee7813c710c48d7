package registry

import (
	"cmp"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/core/urn"
)

const kindOfPermissions = "permission"

// RegisterForLevel registers the permissions that a new feature level introduces.
func RegisterForLevel(tx *op.Tx, _ system.RaiseLevelInput) error { return RegisterPermissions(tx) }

var permissionIsFinal = fault.Reason("permissions come with the program, and their entries say what it does; make a role of them", "permissions are built in, and their entries cannot be changed; create a role to combine them")

// checkPredefined returns an error for kinds whose entries are defined by the software and can't be
// changed.
func checkPredefined(v state.View, kind string) error {
	if kind != kindOfPermissions || !feature.RegisteredPermissions.Enabled(v) {
		return nil
	}
	return fault.New(fault.PermissionDenied, "%s", permissionIsFinal)
}

// RegisterPermissions registers the permissions of the current feature level that are not
// registered yet.
func RegisterPermissions(tx *op.Tx) error {
	if !feature.RegisteredPermissions.Enabled(tx) {
		return nil
	}

	for _, p := range op.PermissionInfos() {
		name, _ := urn.ParseURN(p.URN) // URN was formatted by urn.URN.String
		_, known := Newest(tx, name.Kind, name.Namespace, name.Name)
		if known || !feature.Gate(p.Since).Enabled(tx) {
			continue
		}
		about, err := op.Marshal(struct {
			Description string `json:"description"`
		}{cmp.Or(p.Registered, p.Description)})
		if err != nil {
			return err
		}
		if f := insert(tx, &Entry{Kind: name.Kind, Namespace: name.Namespace, Name: name.Name, Version: uint64(name.Version), Metadata: about}); f != nil {
			return f
		}
	}
	return nil
}
