package bulk

import (
	"cmp"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/weir-store/weir/core/auth"
	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/identity/account"
	"github.com/weir-store/weir/core/objects/portable"
	"github.com/weir-store/weir/core/optional"
	"github.com/weir-store/weir/internal/datafile"
	"github.com/weir-store/weir/server/password/hashes"
)

// userRow is a row of weir user import with its outcome. The status is empty while it has none.
type userRow struct {
	outcome
	input    account.CreateInput
	inactive bool
}

func (r *userRow) fail(cause string) { r.Status, r.Error = portable.Failed, cause }

// readUsers returns the rows of a file. Those that cannot be imported have failed already.
func readUsers(file *datafile.File, layout userLayout, now time.Time) (rows []*userRow, _ error) {
	ids, addresses := map[string]int{}, map[string]int{}
	err := file.Each(func(record datafile.Record) error {
		r := &userRow{outcome: outcome{Line: record.Line}}
		rows = append(rows, r)
		err := record.Err
		if err == nil {
			data, _ := canon.Parse(record.Data) // it is canonical
			err = r.read(data, layout, now)
		}
		address := canon.NormalizeIdentifier(r.input.Email)
		switch {
		case ids[r.FormerID] != 0:
			r.fail(fmt.Sprintf("line %d has the same ID; remove one of the rows", ids[r.FormerID]))
			return nil
		case err != nil:
			r.fail(err.Error())
		case addresses[address] != 0:
			r.fail(fmt.Sprintf("line %d has the same address, and an address has one account; change or empty one of them", addresses[address]))
		}
		if r.FormerID != "" {
			ids[r.FormerID] = r.Line
		}
		if address != "" && addresses[address] == 0 {
			addresses[address] = r.Line
		}
		return nil
	})
	return rows, err
}

// read sets the fields of a row from its data.
func (r *userRow) read(data canon.Value, l userLayout, now time.Time) error {
	r.Email = l.cell(data, fieldEmail)
	r.FormerID = asFormerID(l.cell(data, fieldID))
	if l[fieldID] == "" {
		r.FormerID = r.Email
	}
	if r.FormerID == "" {
		return fmt.Errorf("column %q: is empty, so the row cannot be identified", cmp.Or(l[fieldID], l[fieldEmail]))
	}
	fullName := strings.TrimSpace(l.cell(data, fieldFirstName) + " " + l.cell(data, fieldLastName))
	r.input.DisplayName = optional.Of(cmp.Or(l.cell(data, fieldName), fullName, l.cell(data, fieldUsername)))

	inactive, errInactive := l.isInactive(data)
	verified, errVerified := l.boolean(data, fieldVerified, l[fieldVerified] == "")
	banned, errBanned := l.isBanned(data, now)
	deleted, errDeleted := l.isDeleted(data)
	confirmed, errConfirmed := l.hasTime(data, fieldConfirmed)
	if err := cmp.Or(errInactive, errVerified, errBanned, errDeleted, errConfirmed); err != nil {
		return err
	}
	r.inactive = inactive || banned || deleted
	switch {
	case deleted:
		r.Warning = "the user was deleted, so the account has no address and no password"
	case r.Email == "":
		r.Warning = "the user has no address, so the account cannot log in"
	case !verified || l[fieldConfirmed] != "" && !confirmed:
		r.Warning = "the address was never confirmed, so the account has no address and no password"
	default:
		return r.readLogin(data, l)
	}
	return nil
}

// readLogin sets the address and the password.
func (r *userRow) readLogin(data canon.Value, l userLayout) error {
	if !auth.IsAddress(r.Email) {
		return fmt.Errorf("column %q: is not an e-mail address; correct it, or empty it for an account that cannot log in", l[fieldEmail])
	}
	r.input.Email = r.Email
	if l.cell(data, fieldPlain) != "" {
		r.input.Password = datafile.Lookup(data, []string{l[fieldPlain]}).Text // with its spaces
	}
	hash := l.cell(data, fieldHash)
	switch {
	case hash == "" || hashes.IsUnusable(hash):
		return nil
	case r.input.Password != "":
		return errors.New("has both a password and a hash; remove one of them")
	}
	if _, err := hashes.Parse(hash); err != nil {
		fix := "With an empty cell, the user sets a password by a reset"
		if datafile.Letters(l[fieldHash]) == string(fieldPassword) {
			fix += "; if the column has passwords, rename it to plain_password"
		}
		return fmt.Errorf("column %q: %w. %s", l[fieldHash], err, fix)
	}
	r.input.PasswordHash = hash
	return nil
}

// isInactive reports whether any boolean column keeps the user from logging in. A file can have several, such as disabled and banned.
func (l userLayout) isInactive(data canon.Value) (inactive bool, _ error) {
	for _, field := range []userField{fieldActive, fieldEnabled, fieldBlocked, fieldDisabled, fieldSuspended, fieldBanned} {
		ofActiveUser := field == fieldActive || field == fieldEnabled
		value, err := l.boolean(data, field, ofActiveUser)
		if err != nil {
			return false, err
		}
		inactive = inactive || value != ofActiveUser
	}
	return inactive, nil
}

// isDeleted reports whether a row has the flag or the time of a deletion.
func (l userLayout) isDeleted(data canon.Value) (bool, error) {
	flagged, errFlag := l.boolean(data, fieldIsDeleted, false)
	dated, errTime := l.hasTime(data, fieldDeleted)
	return flagged || dated, cmp.Or(errFlag, errTime)
}

// isBanned reports whether a ban lasts until today or later.
func (l userLayout) isBanned(data canon.Value, now time.Time) (bool, error) {
	until := l.cell(data, fieldBanEnd)
	if noTime.MatchString(until) || until == "infinity" {
		return until == "infinity", nil
	}
	day := until[:min(len(until), len(time.DateOnly))]
	if _, err := time.Parse(time.DateOnly, day); err != nil {
		return false, fmt.Errorf("column %q: does not begin with a date; write it as YYYY-MM-DD", l[fieldBanEnd])
	}
	return day >= now.UTC().Format(time.DateOnly), nil
}
