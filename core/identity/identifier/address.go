package identifier

import (
	"strings"
	"unicode"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/fault"
)

// maxAddress is the maximum length of an address in bytes.
const maxAddress = 320

// CheckAddress returns a fault for text that is not an e-mail address. It accepts the empty
// text, which replaces the address in the log. Whether an address exists is verified by
// sending a message. Names, comments and quotes are rejected, since they would allow any
// number of addresses for one mailbox.
func CheckAddress(text string) *fault.Fault {
	address := strings.TrimSpace(text)
	name, host, _ := strings.Cut(address, "@")
	apart := func(r rune) bool {
		return unicode.IsSpace(r) || unicode.IsControl(r) || strings.ContainsRune(`<>()[],;:"\`, r)
	}
	if text == "" || len(text) <= maxAddress && name != "" && host != "" && !strings.Contains(host, "@") && !strings.ContainsFunc(address, apart) {
		return nil
	}
	return fault.InvalidAs("/email", string(fault.InvalidFormat), "is not an e-mail address")
}

// CheckVisible returns a fault for an address with invisible characters, which could look
// the same as another address.
func CheckVisible(field, text string) *fault.Fault {
	if !strings.Contains(text, "@") || canon.IsVisible(text) {
		return nil
	}
	return fault.InvalidAs("/"+field, string(fault.InvalidFormat), "must not contain invisible characters; type the address again")
}
