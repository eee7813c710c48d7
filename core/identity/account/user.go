// Package account provides users: principals of kind user with an id of the form usr_,
// which organizations refer to.
package account

import (
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/optional"
	"github.com/weir-store/weir/core/sample"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// Ops are the operations on users.
var Ops = &op.Set{Noun: "user", Group: "Identity", Short: "Manage user accounts", Doc: "A user can own organizations and be invited into them. Hosts act on behalf of users."}

// User is the representation of a user in responses.
type User struct {
	ID          urn.ID     `json:"id" doc:"the user"`
	Status      string     `json:"status" doc:"active, suspended or archived"`
	DisplayName *string    `json:"display_name" doc:"display name; null if not set"`
	CreatedAt   state.Time `json:"created_at" doc:"time at which it was created"`
	CreatedBy   urn.ID     `json:"created_by" doc:"the principal that created it"`
	Version     uint64     `json:"version" doc:"increases with each change"`
}

// ETagVersion returns the version in the ETag header of the response.
func (u User) ETagVersion() uint64 { return u.Version }

// Show returns a principal as a user.
func Show(p *identity.Principal) User {
	u := User{ID: p.ID, Status: p.Lifecycle, CreatedAt: p.CreatedAt, CreatedBy: p.CreatedBy, Version: p.Version}
	u.DisplayName = optional.Of(p.DisplayName)
	return u
}

const exampleID urn.ID = "usr_01890a5d0c1e7000a000000000000001"

var (
	exampleName = "Alice"
	// Example is the user in the API documentation.
	Example = User{ID: exampleID, Status: identity.Active, DisplayName: &exampleName, CreatedAt: sample.Time, CreatedBy: "host", Version: 1}
)
