package webhook

import (
	"strings"

	"github.com/weir-store/weir/core/op"
)

// Origin returns a URL without its path and query, which often contain a token. Apply uses it, so it must not depend on
// a library whose results can change.
func Origin(url string) string {
	scheme, rest, _ := strings.Cut(url, "://")
	if end := strings.IndexAny(rest, "/?#"); end >= 0 {
		rest = rest[:end]
	}
	return scheme + "://" + rest
}

// sameOrigin reports whether two URLs have the same scheme, host and port.
func sameOrigin(a, b string) bool { return normalOrigin(a) == normalOrigin(b) }

func normalOrigin(url string) string {
	lower := strings.Map(func(r rune) rune {
		if 'A' <= r && r <= 'Z' { // the case of other letters depends on the version of Unicode
			return r - 'A' + 'a'
		}
		return r
	}, Origin(url))
	if strings.HasPrefix(lower, "https:") {
		return strings.TrimSuffix(lower, ":443")
	}
	return strings.TrimSuffix(lower, ":80")
}

// readsURL reports whether the caller sees the whole URL of a state of an endpoint, which can be a past one.
func readsURL(v *op.View, current, shown *Endpoint) bool {
	return v.Caller.ID == current.OwnerID && shown.OwnerID == current.OwnerID
}

// redacted returns the webhook without the parts that the caller may not see.
func (w Webhook) redacted(v *op.View) Webhook {
	current, _ := Find(v.Now, w.ID)
	manages := current.Manageable(v)
	if !manages {
		w.Settings = Settings{Name: w.Name, URL: w.URL, ScopeID: w.ScopeID, Payload: w.Payload, Ordering: w.Ordering, Status: w.Status, Reason: w.Reason}
	}
	if !manages || !readsURL(v, current, &w.Endpoint) {
		w.URL = Origin(w.URL)
	}
	return w
}

func redactHistory(v *op.View, current *Endpoint, past any) any {
	e := *past.(*Endpoint)
	if !readsURL(v, current, &e) {
		e.URL = Origin(e.URL)
	}
	return &e
}
