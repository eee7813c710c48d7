package bulk

import (
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/internal/datafile"
)

// userField is a property of a user that a column can have. It is also the first name of that column.
type userField string

const (
	fieldID        userField = "former_id"
	fieldEmail     userField = "email"
	fieldHash      userField = "password_hash"
	fieldPlain     userField = "plain_password"
	fieldName      userField = "display_name"
	fieldFirstName userField = "first_name"
	fieldLastName  userField = "last_name"
	fieldUsername  userField = "username"
	fieldActive    userField = "is_active"
	fieldEnabled   userField = "enabled"
	fieldBlocked   userField = "blocked"
	fieldDisabled  userField = "disabled"
	fieldSuspended userField = "suspended"
	fieldBanned    userField = "banned"
	fieldBanEnd    userField = "banned_until"
	fieldIsDeleted userField = "is_deleted"
	fieldDeleted   userField = "deleted_at"
	fieldConfirmed userField = "email_confirmed_at"
	fieldVerified  userField = "email_verified"
	// fieldPassword has hashes in Django, and passwords elsewhere. findPasswords replaces it.
	fieldPassword userField = "password"
)

// userFields has the other names of each field, in order of preference.
var userFields = map[userField][]string{
	fieldID:        {"id", "user_id", "uid", "uuid", "local_id"},
	fieldEmail:     {"email_address", "mail"},
	fieldHash:      {"encrypted_password", "password_digest", "hashed_password", "hash"},
	fieldPlain:     nil,
	fieldPassword:  nil,
	fieldName:      {"full_name", "name"},
	fieldFirstName: nil,
	fieldLastName:  nil,
	fieldUsername:  nil,
	fieldActive:    {"active"},
	fieldEnabled:   {"is_enabled"},
	fieldBlocked:   {"is_blocked"},
	fieldDisabled:  {"is_disabled"},
	fieldSuspended: {"is_suspended"},
	fieldBanned:    {"is_banned"},
	fieldBanEnd:    nil,
	fieldIsDeleted: nil,
	fieldDeleted:   nil,
	fieldConfirmed: {"email_verified_at", "confirmed_at"},
	fieldVerified:  {"is_verified", "verified", "is_email_verified"},
}

// userLayout has the member of the records for each field that a file has.
type userLayout map[userField]string

// findUserLayout finds the fields in a file. It also returns the columns that are not imported.
func findUserLayout(file *datafile.File) (layout userLayout, ignored []string, err error) {
	names, err := memberNames(file)
	if err != nil {
		return nil, nil, err
	}
	layout = userLayout{}
	for _, field := range slices.Sorted(maps.Keys(userFields)) {
		for _, wanted := range append([]string{string(field)}, userFields[field]...) {
			found := slices.DeleteFunc(slices.Clone(names), func(name string) bool { return datafile.Letters(name) != datafile.Letters(wanted) })
			if len(found) > 1 {
				return nil, nil, fmt.Errorf("has the columns %.60q and %.60q; remove one of them", found[0], found[1])
			}
			if len(found) == 1 {
				layout[field] = found[0]
				break
			}
		}
	}
	if layout[fieldEmail] == "" && file.Count > 0 {
		return nil, nil, errors.New("has no column email; rename the column with the addresses, or name it with --column 'NAME=email'. " +
			"In JSON, each user must be an object with email at its top level")
	}
	if err := layout.findPasswords(file); err != nil {
		return nil, nil, err
	}
	used := slices.Collect(maps.Values(layout))
	return layout, slices.DeleteFunc(names, func(name string) bool { return slices.Contains(used, name) }), nil
}

// memberNames returns the sorted names of the members that the records of a file can have.
func memberNames(file *datafile.File) ([]string, error) {
	names := map[string]bool{}
	for _, c := range file.Columns {
		if c.Kind != datafile.Skip {
			names[c.Path[0]] = true
		}
	}
	err := eachObject(file, func(row canon.Value) {
		for _, m := range row.Members {
			names[m.Name] = true
		}
	})
	return slices.Sorted(maps.Keys(names)), err
}

// eachObject calls fn with the data of each record. A record with an error has no members.
func eachObject(file *datafile.File, fn func(row canon.Value)) error {
	return file.Each(func(record datafile.Record) error {
		row, _ := canon.Parse(record.Data)
		fn(row)
		return nil
	})
}

// hashLike matches the hashes of any algorithm.
var hashLike = regexp.MustCompile(strings.Join([]string{
	`^\$?(2[abxy]|argon2|bcrypt|crypt|md5|pbkdf2|scrypt|sha1)[\w-]*\$`, // a known name, even if the rest is damaged
	`^\$?[\w-]+[$:].*[$:].{16,}$`,                                      // a name, parameters and a digest
	`^\$\w{1,4}\$.{16,}$`,                                              // phpass and Drupal
	`^[0-9A-Za-z+/]{22}==$`,                                            // MD5 in base64
	`^\*[0-9A-F]{40}$`,                                                 // MySQL
	`^[0-9a-f]{32,}:.+$`,                                               // a digest and its salt
	`^\{\w+\}.{16,}$`,                                                  // LDAP and Spring
	`^[0-9A-Za-z+/]{27,}={0,2}$`,                                       // only a digest
	`^![0-9A-Za-z]*$`,                                                  // Django's marker for a user without a password
}, "|"))

// findPasswords decides what the column password has. One hash makes it a column of hashes, since a hash that is taken for a password
// would let everyone with a copy of the former database log in.
func (l userLayout) findPasswords(file *datafile.File) error {
	name, found := l[fieldPassword]
	if !found {
		return nil
	}
	field := fieldPlain
	err := eachObject(file, func(row canon.Value) {
		if hashLike.MatchString(l.cell(row, fieldPassword)) {
			field = fieldHash
		}
	})
	if other := l[field]; other != "" {
		return fmt.Errorf("the columns %.60q and %.60q both seem to have the field %s; rename the first to password_hash or plain_password, or remove one", name, other, field)
	}
	l[field] = name
	delete(l, fieldPassword)
	return err
}

// cell returns the text of a field in a row. It is empty for the ways in which databases write null.
func (l userLayout) cell(row canon.Value, field userField) string {
	name, found := l[field]
	if !found {
		return ""
	}
	text := cellText(datafile.Lookup(row, []string{name}))
	if id := datafile.Lookup(row, []string{name, "$oid"}); id.Kind == canon.String { // an ID of MongoDB
		text = id.Text
	}
	if text == `\N` || text == "NULL" || text == "null" { // Null is a surname
		return ""
	}
	return text
}

// hasTime reports whether a field that records an event has its time. An unknown value is an error, since a guess could confirm an
// address or delete a user.
func (l userLayout) hasTime(row canon.Value, field userField) (bool, error) {
	text := l.cell(row, field)
	switch {
	case noTime.MatchString(text):
		return false, nil
	case timeLike.MatchString(text):
		return true, nil
	}
	return false, fmt.Errorf("column %q: is not a time; write it as YYYY-MM-DD, or leave it empty", l[field])
}

var (
	// noTime matches the zero values of MySQL, Go, Python and pandas.
	noTime = regexp.MustCompile(`(?i)^(|0|0\.0|f|false|none|nan|nat|000[01]-0[01]-0[01].*)$`)
	// timeLike matches dates in digits in any order, and seconds or milliseconds since 1970.
	timeLike = regexp.MustCompile(`^(\d{1,4}[-./]\d{1,2}[-./]\d{1,4}|\d{9,})`)
)

// boolean returns the value of a field in a row, or the given one for an empty cell.
func (l userLayout) boolean(row canon.Value, field userField, ifEmpty bool) (bool, error) {
	switch strings.ToLower(l.cell(row, field)) {
	case "":
		return ifEmpty, nil
	case "t", "true", "1", "y", "yes":
		return true, nil
	case "f", "false", "0", "n", "no":
		return false, nil
	}
	return false, fmt.Errorf("column %q: is not a boolean; write true or false", l[field])
}
