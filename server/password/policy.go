package password

import (
	"fmt"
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
	// Basic requires eight characters and nothing else, for applications with their own policy.
	Basic = "basic"
)

const (
	classicLength = 12
	modernLength  = 15
	basicLength   = 8
	maxLength     = 1024 // bytes
	// minName is the length from which a name must not be part of a password. Many passwords
	// contain shorter names by accident.
	minName = 3
)

// Policy has the rules for new passwords.
type Policy struct {
	// Profile is Classic, Modern or Basic; Classic if empty.
	Profile string
	// Breaches is the list of breached passwords; nil for none.
	Breaches *Breaches
}

// Judge returns a fault with all rules that a password does not meet; nil if it is accepted.
func (p Policy) Judge(password, identifier string) *fault.Fault {
	var unmet unmetRules
	if len(password) > maxLength {
		// The other checks would take too long.
		unmet.addIf(true, "too_long", fmt.Sprintf("have at most %d bytes", maxLength))
		return unmet.fault()
	}
	password = norm.NFC.String(password)
	requireLength := func(least int) {
		unmet.addIf(utf8.RuneCountInString(password) < least, "min_length", fmt.Sprintf("have at least %d characters", least))
	}
	switch p.Profile {
	case Basic:
		requireLength(basicLength)
	case Modern:
		requireLength(modernLength)
		unmet.addIf(strength.Guessable(firstPart(password), identifier), "too_guessable", "be hard to guess")
	default:
		requireLength(classicLength)
		unmet.addIf(!strings.ContainsFunc(password, unicode.IsUpper), "missing_upper", "contain an upper-case letter")
		unmet.addIf(!strings.ContainsFunc(password, unicode.IsLower), "missing_lower", "contain a lower-case letter")
		unmet.addIf(!strings.ContainsFunc(password, unicode.IsDigit), "missing_digit", "contain a digit")
		unmet.addIf(!strings.ContainsFunc(password, symbol), "missing_symbol", "contain a symbol or a space")
	}
	if p.Profile != Basic {
		unmet.addIf(common(password), "common_password", "not be a common password")
		unmet.addIf(containsName(password, identifier), "contains_identifier", "not contain the name in the e-mail address")
	}
	unmet.addIf(p.Breaches.Has(password), "breached_password", "not be known from a data breach")
	return unmet.fault()
}

// unmetRules collects the rules that a password does not meet: their codes, and their texts for people.
type unmetRules struct{ reasons, demands []string }

// addIf adds a rule if it is violated. The demand follows "the password must".
func (u *unmetRules) addIf(violated bool, reason, demand string) {
	if violated {
		u.reasons, u.demands = append(u.reasons, reason), append(u.demands, demand)
	}
}

// fault returns the fault that lists the rules; nil if there are none.
func (u *unmetRules) fault() *fault.Fault {
	if len(u.reasons) == 0 {
		return nil
	}
	last := len(u.demands) - 1
	list := u.demands[last]
	if last > 0 {
		list = strings.Join(u.demands[:last], ", ") + " and " + list
	}
	return fault.New(fault.PasswordPolicy, "the password must %s", list).With("reasons", u.reasons)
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
