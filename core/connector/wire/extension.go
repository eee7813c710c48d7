package wire

import (
	"encoding/json"
	"slices"
)

// The extensions of the protocol, as an identity announces them.
const (
	ExtensionFiles   = "files"
	ExtensionPurge   = "purge"
	ExtensionRouting = "routing"
)

// Earlier releases ignore the fields of extensions, whatever their values are. Replicas of two releases must accept the
// same statements, so the types of these fields read a value of another form as absent.

// Flag is a Boolean field of an extension.
type Flag bool

// UnmarshalJSON implements json.Unmarshaler.
func (f *Flag) UnmarshalJSON(b []byte) error {
	*f = string(b) == "true"
	return nil
}

// Text is a string field of an extension.
type Text string

// UnmarshalJSON implements json.Unmarshaler.
func (t *Text) UnmarshalJSON(b []byte) error {
	var text string
	if json.Unmarshal(b, &text) == nil && isText(text, MaxPointer) {
		*t = Text(text)
	}

	return nil
}

// Names is a list of extensions.
type Names []string

// UnmarshalJSON implements json.Unmarshaler.
func (n *Names) UnmarshalJSON(b []byte) error {
	var names []string
	if json.Unmarshal(b, &names) == nil {
		*n = names
	}

	return nil
}

// Extensions returns the extensions that the terms use.
func (t *Terms) Extensions() (names Names) {
	if t.Files {
		names = append(names, ExtensionFiles)
	}

	if t.AcceptorSends.Routing || t.InviterSends.Routing {
		names = append(names, ExtensionRouting)
	}

	return names
}

// KeepExtensions removes the terms that use an extension other than the given ones.
func (t *Terms) KeepExtensions(names Names) {
	if !slices.Contains(names, ExtensionFiles) {
		t.Files = false
	}

	if !slices.Contains(names, ExtensionRouting) {
		t.AcceptorSends.Routing = false
		t.InviterSends.Routing = false
	}
}
