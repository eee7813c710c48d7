package mail

import (
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/weir-store/weir/core/fault"
)

// Renderer is the service of the node that checks and renders mustache templates. Handlers of commands must not render:
// the result depends on the release of a library.
type Renderer interface {
	// Check returns a fault for the input field, with line and column, if the template is malformed or uses other names.
	Check(field, template string, names []string) *fault.Fault
	// Text renders a template without escaping. A longer result is cut to limit characters, of which the last is "…".
	Text(template string, values *Values, limit int) (string, error)
	// Part renders the text or the HTML of a message. A longer result is cut to at most limit bytes.
	Part(template string, values *Values, html bool, limit int) (string, error)
}

// The maximum lengths of templates and of their results, in characters.
const (
	MaxTitle = 256
	MaxBody  = 4096
)

// MaxItems is the maximum number of notifications that a digest lists.
const MaxItems = 50

// Values are the values of the names in a template.
type Values struct {
	EventType, TargetType, TargetID string
	ActorName, ScopeName            string
	Time, Link                      string
	More                            int
	// Data is the data of the event as canonical JSON; nil if the reader may not see it. Only titles and bodies use it.
	Data []byte

	// Only templates of messages use the following values.
	Title, Body            string
	Items                  []Values
	Token, UnsubscribeLink string
}

// DataName is the name of Values.Data. A template continues it with the path of a member, as in data.customer.name.
const DataName = "data"

var eventNames = []string{"event_type", "target_type", "target_id", "actor_name", "scope_name", "time", "link", "more"}

// EventNames returns the names that the title and the body of a notification can use.
func EventNames() []string { return slices.Clone(eventNames) }

// Position returns the line and the column of the character that follows the given beginning of a template.
func Position(before string) string {
	column := utf8.RuneCountInString(before[strings.LastIndexByte(before, '\n')+1:]) + 1
	return fmt.Sprintf("line %d, column %d", strings.Count(before, "\n")+1, column)
}
