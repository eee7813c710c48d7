package bulk

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"net/http"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/identity/account"
	"github.com/weir-store/weir/core/objects/portable"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/internal/importplan"
)

// existing is the status of a row whose account was there before.
const existing = "existing"

// suspendReason is recorded for inactive users.
const suspendReason = "imported: not active in the former system"

// userSender creates the accounts of rows, with one call each. It finds the account of a row that was imported before, so an
// import can be repeated: by the earlier report, else by the address, and without one by an idempotency key.
type userSender struct {
	runner op.Runner
	me     urn.ID
	// file is the name of the file, which is a part of the idempotency keys.
	file string
	// earlier has the lines of the earlier report that have an account, by their former ID.
	earlier map[string]outcome
}

// send sets the outcome of a row. It returns the errors that concern all rows.
func (s *userSender) send(ctx context.Context, r *userRow) error {
	user, found, err := s.findEarlier(ctx, r)
	switch {
	case err != nil || r.Status != "":
	case found:
		r.Warning = s.earlier[r.FormerID].Warning // it describes the account
		err = s.keep(ctx, r, user)
	case r.input.Email == "":
		err = s.createWithoutAddress(ctx, r)
	default:
		err = s.create(ctx, r)
	}
	if f, ok := fault.Of(err); ok && f.Status() == http.StatusUnprocessableEntity {
		r.fail(describe(f))
		return nil
	}
	return err
}

// describe returns the error of a row.
func describe(f *fault.Fault) string { return fmt.Sprintf("%s (%s)", f.Detail, f.Code) }

// findEarlier returns the account that the earlier report has for a row. That report may be of another cluster. A row whose
// account is archived fails, so that a repeated import does not undo an erasure.
func (s *userSender) findEarlier(ctx context.Context, r *userRow) (user account.User, found bool, err error) {
	line := s.earlier[r.FormerID]
	if !urn.IsValid(urn.ID(line.ID), urn.PrefixUser) {
		return user, false, nil
	}
	user, err = account.Get.Call(ctx, s.runner, account.GetInput{ID: urn.ID(line.ID)})
	switch {
	case fault.Is(err, fault.NotFound):
		return user, false, nil
	case user.Status == identity.Archived:
		r.fail(fmt.Sprintf("its account %s was archived or erased; remove the row, or use a new report to create the user again", line.ID))
	case err == nil && canon.NormalizeIdentifier(line.Email) != canon.NormalizeIdentifier(r.Email):
		r.fail(fmt.Sprintf("the report has this ID with another address, as %s; change that account, or use another report for another system", line.ID))
	}
	return user, err == nil, err
}

// create creates an account with an address. An inactive user is suspended in the same batch, and so can never log in.
func (s *userSender) create(ctx context.Context, r *userRow) error {
	input, err := op.Marshal(r.input)
	if err != nil {
		return err
	}
	call := op.Call{Items: []op.Item{{Op: account.Create.Name, Input: input}}}
	if r.inactive {
		suspend := fmt.Appendf(nil, `{"id":{"$result":[0,"id"]},"reason":%q}`, suspendReason)
		call.Items = append(call.Items, op.Item{Op: identity.Suspend.Name, Input: suspend})
	}

	reply, err := s.runner.Run(ctx, &call)
	failed, _ := fault.BatchIndex(err, len(call.Items))
	switch {
	case fault.Is(err, fault.IdentifierInUse):
		holder, _ := fault.InternalOf(err).Member("user_id").(string)
		return s.keepHolder(ctx, r, urn.ID(holder))
	case importplan.IsDenied(err) && failed == 1:
		r.fail(cannotSuspend)
		return nil
	case err != nil:
		return err
	}

	var out struct{ Results []account.User }
	if err := op.Unmarshal(reply.Output, &out); err != nil || len(out.Results) == 0 {
		return errors.New("the response does not have the new user")
	}
	r.ID, r.Status = string(out.Results[0].ID), portable.Created
	return nil
}

const cannotSuspend = "the user is not active, and you may not suspend users; import the row with the permission user.write"

// createWithoutAddress creates an account that cannot log in. If the result of its idempotency key is an account that was archived
// since, it derives the next key from that account.
func (s *userSender) createWithoutAddress(ctx context.Context, r *userRow) error {
	input, err := op.Marshal(r.input)
	if err != nil {
		return err
	}
	user := account.User{Status: identity.Archived}
	replayed := false
	for user.Status == identity.Archived {
		key := sha256.Sum256(fmt.Appendf(nil, "user import %q %q %q %s %s", s.file, r.FormerID, r.Email, input, user.ID))
		reply, err := s.runner.Run(ctx, &op.Call{Op: account.Create.Name, Operation: account.Create.Operation, Input: input, IdempotencyKey: hex.EncodeToString(key[:])})
		if err != nil {
			return err
		}
		replayed = reply.Replayed
		if user, err = account.Get.Call(ctx, s.runner, account.GetInput{ID: op.OutputID(reply.Output)}); err != nil {
			return err
		}
	}
	if err := s.keep(ctx, r, user); err != nil {
		return err
	}
	if !replayed && r.Status == existing {
		r.Status = portable.Created
	}
	return nil
}

// otherCreator is the warning for an account that no import of the caller has created. It is never suspended.
const otherCreator = "the address has an account that you have not created, so the password and the status of the row do not apply"

// keepHolder gives a row the account that has its address.
func (s *userSender) keepHolder(ctx context.Context, r *userRow, holder urn.ID) error {
	user, err := account.Get.Call(ctx, s.runner, account.GetInput{ID: holder})
	if err != nil {
		return err
	}
	if user.CreatedBy != s.me {
		r.Warning = otherCreator
	}
	return s.keep(ctx, r, user)
}

// keep gives a row an account that exists, and suspends it if the row is inactive.
func (s *userSender) keep(ctx context.Context, r *userRow, user account.User) error {
	r.ID = string(user.ID)
	if r.inactive && user.Status == identity.Active && r.Warning != otherCreator {
		_, err := identity.Suspend.Call(ctx, s.runner, identity.LifecycleInput{ID: user.ID, Reason: suspendReason})
		if f, ok := fault.Of(err); ok && (importplan.IsDenied(err) || f.Status() == http.StatusConflict) {
			r.fail("the account exists, but was not suspended: " + describe(f))
			return nil
		}
		if err != nil {
			return err
		}
	}
	r.Status = existing
	return nil
}
