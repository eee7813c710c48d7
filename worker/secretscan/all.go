package secretscan

import (
	"github.com/weir-store/weir/core/access"
	"github.com/weir-store/weir/core/access/consent"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/secrets"
	"github.com/weir-store/weir/core/secrets/fingerprint"
	"github.com/weir-store/weir/core/secrets/leak"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// group is a set of requests with the same reader and the same progress, which share one pass over the objects.
type group struct {
	reader, after urn.ID
	secrets       []urn.ID
	wanted        map[urn.ID]bool
}

// firstGroup returns the group of the oldest request; nil if there is none.
func firstGroup(v state.View) (g *group) {
	read := 0
	for r := range fingerprint.Requests.Scan(v, state.After("", key.SecretScanRequest)) {
		if g == nil {
			g = &group{reader: r.ReaderID, after: r.After, wanted: map[urn.ID]bool{}}
		}
		if r.ReaderID == g.reader && r.After == g.after {
			g.secrets, g.wanted[r.SecretID] = append(g.secrets, r.SecretID), true
		}
		if read++; read >= leak.MaxReported {
			break
		}
	}
	return g
}

// searchAll continues the oldest search in all objects that its reader can read.
func searchAll(b *batch) (more bool) {
	g := firstGroup(b.view)
	if g == nil {
		return false
	}
	v := b.as(g.reader)
	b.progress = &leak.ReportInput{Scanned: g.secrets}
	visible := v.Authorizer.Visible(v.Now, op.ObjectQuery{Principal: g.reader, Time: v.Time, After: g.after})
	defer visible.Close()
	for visible.Next() {
		h, _ := objects.Find(v, visible.ID())
		newest, _ := objects.FindVersion(v, h.ID, h.Version)
		if content, _, ok := newest.Content(v); ok {
			b.search(h.ID, h.Version, v.Redact(h.ID, content), func(s *secrets.Row, f *fingerprint.Row) bool {
				return g.wanted[s.ID] && (!consent.Enabled(v) || access.Accepted(v, op.Read, op.Object(h.ID)) && leak.MayFind(v, s, f.Version, h))
			})
		}
		if b.full() {
			b.progress.After = h.ID
			return true
		}
	}
	if visible.More() {
		b.progress.After = visible.Last()
	}
	return true
}
