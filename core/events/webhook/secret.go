package webhook

import (
	"github.com/weir-store/weir/core/events/signature"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

const (
	secretSize     = 32 // bytes
	defaultOverlap = state.Day
)

// Secret is a signing secret.
type Secret struct {
	CreatedAt state.Time `cbor:"1,keyasint" json:"created_at" doc:"time of the creation"`
	ExpiresAt state.Time `cbor:"2,keyasint,omitempty" json:"expires_at,omitempty" doc:"the time from which it does not sign; absent for the newest one"`
	Value     op.Sealed  `cbor:"3,keyasint" json:"-"`
}

// Expired reports whether the secret does not sign any more.
func (s Secret) Expired(now state.Time) bool { return s.ExpiresAt != 0 && s.ExpiresAt <= now }

// WithSecret is a webhook with its new secret.
type WithSecret struct {
	Webhook
	Secret string `json:"secret,omitempty" doc:"the secret that verifies the requests; it cannot be shown again"`
}

func (w *WithSecret) assemble(secret string) { w.Secret = secret }

// newSecret returns a random secret and stores its sealed form.
func newSecret(env op.Env, sealed *op.Sealed) (secret string, err error) {
	secret = signature.Secret(env.Random(secretSize))
	*sealed, err = env.Seal(secret)
	return secret, err
}

// RotateSecretInput is the input of RotateSecret.
type RotateSecretInput struct {
	ID             urn.ID    `json:"id" op:"path,id=whk" doc:"ID of the webhook"`
	OverlapSeconds *int64    `json:"overlap_seconds,omitempty" op:"min=0,max=604800" doc:"how long the previous secret also signs; default 86400 (one day)"`
	SealedSecret   op.Sealed `json:"sealed_secret,omitempty" op:"prepared" doc:"the new secret, encrypted"`
}

// RotateSecret replaces the secret.
var RotateSecret = op.NewCommand(Ops, op.Spec[RotateSecretInput, WithSecret]{
	Name:     "rotate_secret",
	Since:    feature.Events,
	Summary:  "Replace the signing secret of a webhook; the new one is shown once.",
	Doc:      "During the overlap, each request has two signatures. Another rotation ends the oldest secret immediately.",
	Route:    "POST /v1/webhooks/{id}/secrets/rotate",
	Access:   forOwner("rotate_secret"),
	Example:  RotateSecretInput{ID: exampleID},
	Result:   exampleWithSecret,
	Undo:     op.Final("a replaced secret is never used again; rotate it once more"),
	Prepare:  func(env op.Env, in *RotateSecretInput) (string, error) { return newSecret(env, &in.SealedSecret) },
	Assemble: (*WithSecret).assemble,
	Frozen:   op.RotatesKey,
}, func(tx *op.Tx, in RotateSecretInput) (WithSecret, error) {
	e, err := findOwned(tx, "rotate_secret", in.ID)
	if err != nil {
		return WithSecret{}, err
	}
	before, previous, overlap := *e, e.Secrets[0], defaultOverlap
	if in.OverlapSeconds != nil {
		overlap = state.Time(*in.OverlapSeconds) * state.Second
	}
	e.Secrets = []Secret{{CreatedAt: tx.Time(), Value: in.SealedSecret}}
	previous.ExpiresAt = tx.Time() + overlap
	if overlap > 0 {
		e.Secrets = append(e.Secrets, previous)
	}
	e.save(tx, "rotate_secret", &before)
	return WithSecret{Webhook: e.shown(tx.View())}, nil
})
