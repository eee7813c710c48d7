package client

import (
	"path"
	"slices"
	"strings"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/transport/wire"
)

// reserved are the words that select another operation in the place of an ID, as in /v1/objects/count. A client has no catalog
// to find them in, so the table in tests/webapps checks that the list is complete.
var reserved = []string{"bindings", "count", "export", "identity", "preferences", "render", "stream", "suppressions", "types"}

// checkID refuses a target that ends with a reserved word in the place of an ID. A principal can have such a name.
func checkID(route *wire.Route, target string) *fault.Fault {
	target, _, _ = strings.Cut(target, "?")
	word := path.Base(target)
	if !slices.Contains(reserved, word) || !strings.HasSuffix(route.Path, "/{id}") {
		return nil
	}
	id, _ := route.Operation.Input.Field("id") // a route names only members of its input
	if len(id.Prefixes) == 0 || slices.Contains(id.Prefixes, "principal") {
		return nil
	}
	return fault.New(fault.InvalidID, "the call was not sent: %s is not an ID", word)
}
