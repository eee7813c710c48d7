package inbox

import (
	"cmp"
	"strings"

	"github.com/weir-store/weir/core/events"
	"github.com/weir-store/weir/core/events/signature"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

// CreateInput describes a new source.
type CreateInput struct {
	Name            string    `json:"name" op:"required,max=32" doc:"up to 32 characters from a-z, 0-9 and _; the events have the type inbound.<name>, or inbound.<name>.<type> if the message has a type"`
	ScopeID         urn.ID    `json:"scope_id" op:"required,id=scp|org" doc:"the scope whose readers see the events"`
	Scheme          string    `json:"scheme,omitempty" op:"enum=standard|hmac_sha256_hex|github|stripe|slack|shopify|svix" doc:"standard, the default, is Standard Webhooks; hmac_sha256_hex is a digest of the body; the others are presets with the signature, message ID and type of that sender"`
	SignatureHeader string    `json:"signature_header,omitempty" op:"compared,max=64" doc:"for hmac_sha256_hex: the header with the signature"`
	IDHeader        string    `json:"id_header,omitempty" op:"compared,max=64" doc:"for hmac_sha256_hex: the header with the ID of a message; without it, equal bodies are one message"`
	TypeHeader      string    `json:"type_header,omitempty" op:"compared,max=64,schema=2,since=11" doc:"the header with the type of a message, such as X-GitHub-Event; presets need none"`
	Secret          string    `json:"secret,omitempty" op:"secret,min=8,max=256" doc:"the secret with which the other system signs, as it shows it; if absent, one is generated and returned once"`
	Sealed          op.Sealed `json:"sealed,omitempty" op:"prepared" doc:"the secret, encrypted"`
}

func (in *CreateInput) source() *Source {
	return &Source{
		Name: in.Name, ScopeID: in.ScopeID, Scheme: cmp.Or(in.Scheme, Standard), SignatureHeader: in.SignatureHeader, IDHeader: in.IDHeader,
		TypeHeader: cmp.Or(in.TypeHeader, schemes[in.Scheme].typeHeader), Status: Active, Sealed: in.Sealed,
	}
}

// NewSource is the result of Create.
type NewSource struct {
	Source
	Secret string `json:"secret,omitempty" doc:"the generated secret; it is shown only once"`
}

// Create creates a source.
var Create = op.NewCommand(Ops, op.Spec[CreateInput, NewSource]{
	Name:     "create",
	Schema:   2,
	Since:    feature.Events,
	Summary:  "Create a source that accepts webhooks from another system.",
	Route:    "POST /v1/inbox-sources",
	Status:   201,
	Access:   op.May("create", op.Admin, func(in CreateInput) op.Target { return op.Scope(in.ScopeID) }),
	Faults:   []fault.Code{fault.LimitExceeded, fault.ScopeFrozen, fault.OrgNotActive, fault.FeatureLevel},
	Example:  CreateInput{Name: example.Name, ScopeID: example.ScopeID, Scheme: HexHMAC, SignatureHeader: example.SignatureHeader, IDHeader: example.IDHeader},
	Result:   NewSource{Source: example, Secret: signature.Secret(make([]byte, 32))},
	Undo:     op.Reversible("inbox.archive"),
	Validate: func(in *CreateInput) *fault.Fault { return check(in.source()) },
	Prepare: func(env op.Env, in *CreateInput) (generated string, err error) {
		if err := checkLevel(env, in.source().Scheme); err != nil {
			return "", err
		}
		if in.Secret == "" {
			generated = signature.Secret(env.Random(32))
		}
		in.Sealed, err = seal(env, in.source().Scheme, cmp.Or(in.Secret, generated))
		in.Secret = ""
		return generated, err
	},
	Assemble: func(out *NewSource, secret string) { out.Secret = secret },
}, func(tx *op.Tx, in CreateInput) (NewSource, error) {
	if f := checkRoom(tx, in.ScopeID); f != nil {
		return NewSource{}, f
	}
	s := in.source()
	s.ID, s.OwnerID, s.CreatedAt = tx.NewID(Prefix), tx.Caller.ID, tx.Time()
	s.OrgID, _ = tenancy.OrgOf(tx, s.ScopeID)
	sources.Save(tx, "create", s, nil)
	return NewSource{Source: *s}, nil
})

// checkLevel refuses a preset while nodes of earlier releases may have to apply it.
func checkLevel(env op.Env, scheme string) error {
	if scheme == Standard || scheme == HexHMAC {
		return nil
	}
	return op.Inspect(env, func(v *op.View) error {
		if !feature.InboundPresets.Enabled(v) {
			return fault.New(fault.FeatureLevel,
				"the scheme %s requires feature level %d; upgrade all nodes, and run weir db migrate",
				scheme, feature.InboundPresets.Level())
		}
		return nil
	})
}

// seal encrypts a secret, if the scheme can use it.
func seal(env op.Env, scheme, secret string) (op.Sealed, error) {
	if secret != strings.Trim(secret, " \t\r\n\uFEFF") {
		return "", events.Invalid("secret", "begins or ends with white space or a byte order mark; remove it")
	}
	if schemes[scheme].base64Secret {
		k, err := signature.Key(secret)
		if err != nil {
			return "", events.Invalid("secret", "must be whsec_ followed by base64 for the scheme "+scheme)
		}
		secret = signature.Secret(k) // nodes of earlier releases need the padding
	}
	return env.Seal(secret)
}
