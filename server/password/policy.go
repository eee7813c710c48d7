package password

import (
	"slices"
	"strings"
	"sync"
	"unicode"
	"unicode/utf8"

	"github.com/trustelem/zxcvbn/frequency"
	"golang.org/x/text/unicode/norm"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/server/password/strength"
)

// Profiles of a Policy.
const (
	// Classic requires twelve characters of all kinds.
	Classic = "classic"
	// Modern requires fifteen characters of any kind that are hard to guess.
	Modern = "modern"
)

const (
	classicLength = 12
	modernLength  = 15
	maxLength     = 1024 // bytes
	// minName is the length from which a name must not be part of a password. Many passwords
	// contain shorter names by accident.
	minName = 3
)

// Policy has the rules for new passwords.
type Policy struct {
	// Profile is Classic or Modern; Classic if empty.
	Profile string
	// Breaches is the list of breached passwords; nil for none.
	Breaches *Breaches
}

// Judge returns a fault with all reasons why a password is rejected; nil if it is accepted.
func (p Policy) Judge(password, identifier string) *fault.Fault {
	var reasons []string
	reject := func(reason string, holds bool) {
		if holds {
			reasons = append(reasons, reason)
		}
	}
	if len(password) > maxLength {
		// The other checks would take too long.
		return rejection([]string{"too_long"})
	}
	password = norm.NFC.String(password)
	length := utf8.RuneCountInString(password)
	if p.Profile == Modern {
		reject("min_length", length < modernLength)
		reject("too_guessable", strength.Guessable(firstPart(password), identifier))
	} else {
		reject("min_length", length < classicLength)
		reject("missing_upper", !strings.ContainsFunc(password, unicode.IsUpper))
		reject("missing_lower", !strings.ContainsFunc(password, unicode.IsLower))
		reject("missing_digit", !strings.ContainsFunc(password, unicode.IsDigit))
		reject("missing_symbol", !strings.ContainsFunc(password, symbol))
	}
	reject("common_password", common(password))
	reject("contains_identifier", containsName(password, identifier))
	reject("breached_password", p.Breaches.Has(password))
	if len(reasons) == 0 {
		return nil
	}
	return rejection(reasons)
}

func rejection(reasons []string) *fault.Fault {
	return fault.New(fault.PasswordPolicy, "the password is too easy to guess; see reasons").With("reasons", reasons)
}

// firstPart returns the part of a password whose strength is estimated. The time for that
// grows faster than the length.
func firstPart(password string) string {
	const enough = 100
	if len(password) <= enough {
		return password
	}
	return strings.ToValidUTF8(password[:enough], "")
}

func symbol(r rune) bool { return !unicode.IsLetter(r) && !unicode.IsDigit(r) }

// commonPasswords returns the sorted list of common passwords of zxcvbn.
var commonPasswords = sync.OnceValue(func() []string { return slices.Sorted(slices.Values(frequency.FrequencyLists["passwords"])) })

// common reports whether a password is common, ignoring case and the digits and symbols
// around it.
func common(password string) bool {
	word := strings.ToLower(password)
	bare := strings.TrimFunc(word, func(r rune) bool { return !unicode.IsLetter(r) })
	for _, w := range []string{word, bare} {
		if _, found := slices.BinarySearch(commonPasswords(), w); found {
			return true
		}
	}
	return false
}

// containsName reports whether a password contains the name of its owner.
func containsName(password, identifier string) bool {
	password, identifier = strings.ToLower(password), strings.ToLower(norm.NFC.String(strings.TrimSpace(identifier)))
	name, _, _ := strings.Cut(identifier, "@")
	return utf8.RuneCountInString(name) >= minName && strings.Contains(password, name)
}
