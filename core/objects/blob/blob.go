// Package blob attaches files to objects. A file is an object with a parent; its bytes are encrypted chunks outside of the state.
package blob

import "github.com/weir-store/weir/core/op"

// Ops are the operations on files.
var Ops = &op.Set{Noun: "file", Group: "Data", Short: "Attach documents and images to objects", InOrgs: true, Doc: "A file belongs to an object, and has " +
	"its access rights. Every version is kept, and a deleted file can be restored."}
