package inbox

import (
	"cmp"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
)

// UpdateInput contains the settings to change.
type UpdateInput struct {
	ID              urn.ID           `json:"id" op:"path,id=inb" doc:"ID of the source"`
	Name            string           `json:"name,omitempty" op:"min=1,max=32" doc:"the name in the type of later events"`
	SignatureHeader string           `json:"signature_header,omitempty" op:"compared,min=1,max=64" doc:"the header with the signature"`
	IDHeader        op.Patch[string] `json:"id_header,omitzero" op:"compared,max=64" doc:"the header with the ID of a message; null removes it"`
	TypeHeader      op.Patch[string] `json:"type_header,omitzero" op:"compared,max=64,schema=2,since=11" doc:"the header with the type of a message; null removes it"`
	Secret          string           `json:"secret,omitempty" op:"secret,min=8,max=256" doc:"a new secret; the old one ends immediately, and a rollback does not restore it"`
	Sealed          op.Sealed        `json:"sealed,omitempty" op:"prepared" doc:"the new secret, encrypted"`
}

// Update changes a source.
var Update = op.NewCommand(Ops, op.Spec[UpdateInput, Source]{
	Name:      "update",
	Schema:    2,
	Since:     feature.Events,
	Summary:   "Change the name, the headers or the secret of a source.",
	Route:     "PATCH /v1/inbox-sources/{id}",
	Access:    sources.Changed("update"),
	Faults:    []fault.Code{fault.VersionConflict},
	Example:   UpdateInput{ID: example.ID, Name: "github"},
	Result:    example,
	Undo:      op.Reversible("inbox.update"),
	Versioned: true,
	Prepare: func(env op.Env, in *UpdateInput) (string, error) {
		if in.Secret == "" {
			return "", nil
		}
		return "", op.Inspect(env, func(v *op.View) (err error) {
			scheme := "" // the handler rejects callers that cannot see the source
			if s, ok := sources.Find(v, in.ID); ok && sources.Manages(v, s) {
				scheme = s.Scheme
			}
			in.Sealed, err = seal(env, scheme, in.Secret)
			in.Secret = ""
			return err
		})
	},
}, func(tx *op.Tx, in UpdateInput) (Source, error) {
	return sources.Change(tx, "update", in.ID, func(s *Source) error {
		s.Name, s.SignatureHeader = cmp.Or(in.Name, s.Name), cmp.Or(in.SignatureHeader, s.SignatureHeader)
		s.IDHeader, s.Sealed = in.IDHeader.Or(s.IDHeader), cmp.Or(in.Sealed, s.Sealed)
		s.TypeHeader = in.TypeHeader.Or(s.TypeHeader)
		return check(s).ErrorOrNil()
	})
})
