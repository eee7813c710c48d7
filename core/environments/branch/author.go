package branch

import (
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/slicesx"
)

// NamedAuthor is an author in a review. It has the name of an agent, since only the agent's user can look that up.
type NamedAuthor struct {
	objects.Author
	ActorName string `json:"actor_name,omitempty" doc:"the name that its user has given the agent; absent unless the agent is confined to this branch"`
}

// authorsOf returns the authors of an object in a branch.
func authorsOf(v *op.View, h *objects.Header) []NamedAuthor {
	return slicesx.Map(objects.AuthorsOf(v, h.ID), func(a objects.Author) NamedAuthor {
		named := NamedAuthor{Author: a}
		if agent, ok := identity.Find(v.Now, a.ActorID); ok && agent.EnvironmentID == h.EnvironmentID() {
			named.ActorName = agent.DisplayName
		}
		return named
	})
}
