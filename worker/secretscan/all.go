package secretscan

import (
	"cmp"

	"github.com/weir-store/weir/core/access"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/secrets"
	"github.com/weir-store/weir/core/secrets/fingerprint"
	"github.com/weir-store/weir/core/secrets/leak"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// group is a set of requests with the same reader and the same progress, which share one pass over the objects.
type group struct {
	reader, after urn.ID
	secrets       []urn.ID
	wanted        map[urn.ID]bool
}

// nextGroup returns the group of the first request of another reader after a secret, or else of the oldest one; nil if there is none.
func nextGroup(v state.View, last *group) *group {
	var from urn.ID
	if last != nil {
		for r := range fingerprint.Requests.After(v, last.secrets[0]) {
			if r.ReaderID != last.reader {
				break
			}
			from = r.SecretID
		}
		if g := groupAfter(v, cmp.Or(from, last.secrets[0])); g != nil {
			return g
		}
	}
	return groupAfter(v, "")
}

// groupAfter returns the group of the first request after a secret; nil if there is none.
func groupAfter(v state.View, secret urn.ID) (g *group) {
	read := 0
	for r := range fingerprint.Requests.After(v, secret) {
		if g == nil {
			g = &group{reader: r.ReaderID, after: r.After, wanted: map[urn.ID]bool{}}
		}
		if r.ReaderID == g.reader && r.After == g.after {
			g.secrets, g.wanted[r.SecretID] = append(g.secrets, r.SecretID), true
		}
		read++
		if read >= leak.MaxReported {
			break
		}
	}
	return g
}

// searchAll continues a search in all objects that its reader can read. The readers take turns.
func (s *searcher) searchAll(b *batch) (more bool) {
	g := nextGroup(b.view, s.last)
	s.last = g
	if g == nil {
		return false
	}
	v := b.as(g.reader)
	b.progress = &leak.ReportInput{Scanned: g.secrets}
	visible := v.Authorizer.Visible(v.Now, op.ObjectQuery{Principal: g.reader, Time: v.Time, After: g.after, Homed: op.IncludeHomed})
	defer visible.Close()
	for visible.Next() {
		h, _ := objects.Find(v, visible.ID())
		b.searchNewest(v, g, h)
		for _, file := range state.Take(objects.NewestFiles(v, h.ID), maxFiles) {
			if v.Decide("read", op.Read, op.Object(file.ID)).Allowed {
				b.searchNewest(v, g, file)
			}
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

// maxFiles is the number of files of one object whose keys and metadata are searched. A batch cannot end between them.
const maxFiles = 10_000

// searchNewest searches the newest version of an object for the secrets of a group.
func (b *batch) searchNewest(v *op.View, g *group, h *objects.Header) {
	newest, _ := objects.FindVersion(v, h.ID, h.Version)
	if content, _, ok := newest.Unmasked(v); ok {
		b.search(h.ID, h.Version, v.Redact(v.Mask(h.ID), content), func(secret *secrets.Row, f *fingerprint.Row) bool {
			if !g.wanted[secret.ID] {
				return false
			}

			if !feature.ScopedLeakScan.Enabled(v) {
				return true
			}

			return access.Accepted(v, op.Read, op.Object(h.ID)) && leak.MayFind(v, secret, f.Version, h)
		})
	}
}
