package webhook

import (
	"fmt"
	"maps"
	"net/http"
	"strconv"
	"strings"
	"time"

	"github.com/weir-store/weir/core/events"
	"github.com/weir-store/weir/core/events/signature"
	"github.com/weir-store/weir/core/events/webhook"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
)

// maxFull is the size from which a full payload is sent thin.
const maxFull = 64 << 10

// endpoint is one version of an endpoint, with its decrypted secrets and headers. It does not change.
type endpoint struct {
	*webhook.Endpoint
	keys   [][]byte
	header http.Header
}

func unseal(v *op.View, stored *webhook.Endpoint) (*endpoint, error) {
	// An Idempotency-Key without a value is not sent. It lets net/http repeat a request if the receiver had just closed the
	// idle connection.
	e := &endpoint{Endpoint: stored, header: http.Header{"Content-Type": {"application/json"}, "User-Agent": {"Weir-Webhooks"}, "Idempotency-Key": nil}}
	opened := true
	for _, s := range e.Secrets {
		secret, ok := v.Sealer.Unseal(s.Value)
		key, err := signature.Key(secret)
		e.keys, opened = append(e.keys, key), opened && ok && err == nil
	}
	for _, h := range e.Headers {
		value, ok := v.Sealer.Unseal(h.Value)
		e.header.Set(h.Name, value)
		opened = opened && ok
	}
	if !opened {
		return nil, fmt.Errorf("the keyring of this node cannot decrypt the secrets of %s", e.ID)
	}
	return e, nil
}

// mask removes the values of the additional headers from an answer, since error pages may repeat them. Short words, such
// as Bearer, stay.
func (e *endpoint) mask(answer string) string {
	const shortestSecret = 8
	for _, h := range e.Headers {
		for word := range strings.FieldsSeq(e.header.Get(h.Name)) {
			if len(word) >= shortestSecret {
				answer = strings.ReplaceAll(answer, word, "[hidden]")
			}
		}
	}
	return answer
}

// body returns the body of a request, as the owner sees the event, and collects its reads of content. It omits the parts
// with a known leak.
func (e *endpoint) body(owner *op.View, event *events.Event, reads *[]op.Record) (_ []byte, err error) {
	var m struct {
		Type      string     `json:"type"`
		Timestamp state.Time `json:"timestamp"`
		Data      struct {
			events.Event
			Target    op.JSON `json:"target,omitempty"`
			Truncated bool    `json:"truncated,omitempty"`
			// Withheld is only for an owner that may see the finding.
			Withheld bool `json:"withheld,omitempty"`
		} `json:"data"`
	}
	m.Type, m.Timestamp, m.Data.Event = event.Type, event.Time, events.Show(owner, event)
	if e.Payload == webhook.Full {
		if m.Data.Target, err = events.Target(op.NewView(*owner, reads), event); err != nil {
			return nil, err
		}
	}
	if f, known := events.KnownLeakInData(owner, &m.Data.Event); known {
		m.Data.Data, m.Data.DataOmitted, m.Data.Withheld = nil, true, f.Visible(owner)
	}
	if f, known := events.KnownLeak(owner, event, m.Data.Target); known {
		m.Data.Target, m.Data.Truncated, m.Data.Withheld, *reads = nil, true, f.Visible(owner), nil
	}
	if e.Plugin != nil {
		return op.Marshal(AfterInput{e.Hook(event), e.Plugin.Configuration(), m.Data})
	}
	body, err := op.Marshal(&m)
	if len(body) <= maxFull || m.Data.Target == nil {
		return body, err
	}
	m.Data.Target, m.Data.Truncated, *reads = nil, true, nil
	return op.Marshal(&m)
}

// signedHeader returns the headers of a request.
func (a *attempt) signedHeader(d *decision, now time.Time) http.Header {
	e, id := a.endpoint, string(a.delivery.event.ID)
	keys := e.keys
	if last := len(keys) - 1; e.Secrets[last].Expired(timeOf(now)) {
		keys = keys[:last]
	}
	h := make(http.Header, len(e.header)+5)
	maps.Copy(h, e.header)
	h.Set(signature.HeaderID, id)
	h.Set(signature.HeaderTimestamp, strconv.FormatInt(now.Unix(), 10))
	h.Set(signature.HeaderSignature, signature.Sign(keys, id, now, d.body))
	h.Set("Webhook-Attempt", strconv.Itoa(a.number))
	h.Set(events.HeaderHops, strconv.FormatUint(d.cause.Hops+1, 10))
	h.Set("Weir-Revision", strconv.FormatUint(d.revision, 10))
	return h
}
