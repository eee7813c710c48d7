package model

import (
	"context"
	"fmt"
	"slices"

	"github.com/weir-store/weir/core"
	principals "github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/identity/apikey"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/server/solo"
	"github.com/weir-store/weir/storage/memdb"
)

// withScratch calls use with the administrator of an empty store in memory, who has all permissions.
func withScratch(ctx context.Context, use func(admin session) error) error {
	var owner scratchOwner
	defer owner.close()

	store := solo.Open(&owner, memdb.New(), core.NewCatalog())
	store.Bootstrap(system.Level)

	var grants []step
	for _, p := range op.Permissions() {
		grants = append(grants, step{principals.Permit.Operation, object{"id": apikey.Root, "permission": p}})
	}

	admin := session{ctx: ctx, runner: store.Admin()}
	if _, err := admin.batch(grants); err != nil {
		return err
	}

	return use(admin)
}

// scratchOwner implements solo.Owner. An empty store in memory fails only by a defect of the program.
type scratchOwner struct{ cleanups []func() }

func (*scratchOwner) Helper()                             {}
func (o *scratchOwner) Cleanup(f func())                  { o.cleanups = append(o.cleanups, f) }
func (o *scratchOwner) Errorf(format string, args ...any) { o.Fatalf(format, args...) }
func (o *scratchOwner) Fatalf(format string, args ...any) { o.Fatal(fmt.Sprintf(format, args...)) }
func (*scratchOwner) Fatal(args ...any)                   { panic(fmt.Sprint(args...)) }

func (o *scratchOwner) close() {
	for _, cleanup := range slices.Backward(o.cleanups) {
		cleanup()
	}
}
