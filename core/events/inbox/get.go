package inbox

import (
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
)

// Input names a source.
type Input struct {
	ID urn.ID `json:"id" op:"path,id=inb" doc:"ID of the source"`
}

// Get returns a source.
var Get = op.NewQuery(Ops, op.Spec[Input, Source]{
	Name:    "get",
	Summary: "Show a source, with its recent failures and without its secret.",
	Route:   "GET /v1/inbox-sources/{id}",
	Access:  sources.Seen("read"),
	Example: Input{ID: example.ID},
	Result:  example,
}, func(v *op.View, in Input) (Source, error) {
	s, err := sources.Get(v, in.ID)
	if err == nil && v.Revision() == v.Now.Revision() {
		if recent := failuresOf(v.Now, v.Time, s.ID).Recent; len(recent) > 0 {
			s.RecentFailures = &recent
		}
	}
	return s, err
})
