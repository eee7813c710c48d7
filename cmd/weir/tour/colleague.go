package tour

import (
	"context"
	"fmt"

	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/tenancy"
)

// addNote lets a colleague change another field of the invoice that the agent has changed.
func (t *tour) addNote(ctx context.Context) error {
	carol, err := t.createUser(ctx, "Carol")
	if err != nil {
		return err
	}

	alice := t.as(t.alice.token)
	scope, err := tenancy.Create.Call(ctx, alice, tenancy.CreateInput{Name: "payments"})
	if err != nil {
		return err
	}

	editor := tenancy.AddInput{ID: scope.ID, PrincipalID: carol.id, Role: tenancy.Editor}
	if _, err := tenancy.Add.Call(ctx, alice, editor); err != nil {
		return err
	}

	shared := tenancy.ProjectInput{ID: scope.ID, ObjectID: t.rent, Level: op.Write.String()}
	if _, err := tenancy.Project.Call(ctx, alice, shared); err != nil {
		return err
	}

	note := objects.PatchInput{ID: t.rent, Patch: op.JSON(`{"note":"due Friday"}`)}
	o, err := objects.Patch.Call(ctx, t.as(carol.token), note)
	if err != nil {
		return fmt.Errorf("carol writes: %w", err)
	}

	t.report("Alice shares rent with a colleague, and Carol adds a note: %s", o.Data)

	return nil
}

// expectNote checks that the undo has kept the change of addNote.
func (t *tour) expectNote(ctx context.Context) error {
	o, err := objects.Get.Call(ctx, t.as(t.alice.token), objects.GetInput{ID: t.rent})
	if err != nil {
		return fmt.Errorf("alice reads: %w", err)
	}

	const want = `{"for":"rent","note":"due Friday","status":"open"}`
	if string(o.Data) != want {
		return fmt.Errorf("the invoice for the rent is %s, expected %s", o.Data, want)
	}

	t.report("rent is open again, and Carol's note stays: %s", o.Data)

	return nil
}
