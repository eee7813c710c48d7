// Package webhook verifies the webhook requests of a store, and signs requests to its inbox. The
// signatures follow the Standard Webhooks specification. The package needs no other module.
package webhook

import (
	"encoding/json"
	"errors"
	"net/http"
	"strconv"
	"time"

	"github.com/weir-store/weir/core/events/signature"
)

// The errors of [Verify]. They contain neither secrets nor parts of the request.
var (
	// ErrSecret means that there is no secret, or that one is malformed.
	ErrSecret = signature.ErrSecret
	// ErrHeader means that the request is not signed.
	ErrHeader = signature.ErrHeader
	// ErrMismatch means that the request was changed, or signed with another secret.
	ErrMismatch = signature.ErrMismatch
	// ErrTimestamp means that the signature is valid, but its time is more than 5 minutes away.
	ErrTimestamp = signature.ErrTimestamp
	// ErrBody means that the signature is valid, but the body is not an event.
	ErrBody = errors.New("the signature is valid, but the body is not an event")
)

// Event is the content of a webhook request.
type Event struct {
	// ID is the same in all attempts. Use it to drop duplicates.
	ID       string    `json:"id"`
	Type     string    `json:"type"`
	Time     time.Time `json:"time"`
	Sequence uint64    `json:"sequence"`
	Revision uint64    `json:"revision"`

	ActorID    string `json:"actor_id,omitempty"`
	TargetType string `json:"target_type,omitempty"`
	TargetID   string `json:"target_id,omitempty"`
	ScopeID    string `json:"scope_id,omitempty"`
	OrgID      string `json:"org_id,omitempty"`

	// Effect is created, updated or deleted for an event about an object, whatever command has made the change.
	Effect string `json:"effect,omitempty"`
	// Version is the version of the object that the change created.
	Version uint64 `json:"version,omitempty"`
	// Data is the body of a custom or inbound event, or details of the change.
	Data json.RawMessage `json:"data,omitempty"`
	// DataExpired reports that the store has deleted Data because of its age.
	DataExpired bool `json:"data_expired,omitempty"`
	// Target is the state of the target after the change, for endpoints with full payloads.
	Target json.RawMessage `json:"target,omitempty"`
	// Truncated reports that Target was left out because of its size, or because it contains a leaked secret.
	Truncated bool `json:"truncated,omitempty"`
	// Withheld reports that Target or Data was left out because of a leaked secret, if the owner of the endpoint may see the finding.
	Withheld bool `json:"withheld,omitempty"`
}

// Verify returns the event in a request if one of the secrets signed it within 5 minutes of now.
// The body must be the bytes as received.
func Verify(secrets []string, header http.Header, body []byte, now time.Time) (Event, error) {
	keys, err := decode(secrets)
	if err != nil {
		return Event{}, err
	}
	id := header.Get(signature.HeaderID)
	if err := signature.Check(keys, id, header.Get(signature.HeaderTimestamp), header.Get(signature.HeaderSignature), body, now); err != nil {
		return Event{}, err
	}
	var message struct {
		Type string `json:"type"`
		Data Event  `json:"data"`
	}
	if json.Unmarshal(body, &message) != nil || message.Type == "" {
		return Event{}, ErrBody
	}
	event := message.Data
	event.ID, event.Type = id, message.Type
	return event, nil
}

// Sign returns the headers of a request with a JSON body, with one signature for each secret. Use
// it to call an inbox source with the scheme standard, or to test a receiver.
func Sign(secrets []string, id string, body []byte, now time.Time) (http.Header, error) {
	keys, err := decode(secrets)
	if err != nil {
		return nil, err
	}
	return http.Header{
		"Content-Type":            {"application/json"},
		signature.HeaderID:        {id},
		signature.HeaderTimestamp: {strconv.FormatInt(now.Unix(), 10)},
		signature.HeaderSignature: {signature.Sign(keys, id, now, body)},
	}, nil
}

func decode(secrets []string) ([][]byte, error) {
	if len(secrets) == 0 {
		return nil, ErrSecret
	}
	keys := make([][]byte, len(secrets))
	for i, secret := range secrets {
		var err error
		if keys[i], err = signature.Key(secret); err != nil {
			return nil, err
		}
	}
	return keys, nil
}
