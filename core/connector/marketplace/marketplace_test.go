package marketplace_test

import (
	"bytes"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/connector/marketplace"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/badgerdb"
	"github.com/weir-store/weir/tests/fixture/pluginstore"
	"github.com/weir-store/weir/tests/testkit"
	"github.com/weir-store/weir/worker/notify"
	"github.com/weir-store/weir/worker/plugin/archive"
)

// world is a store with its own log key.
type world struct {
	*pluginstore.World
	side *testkit.Side
}

// origins returns two clusters with their own log keys, in each of which pat has published the listing l.
func origins(tb testing.TB) (a, b *world) {
	tb.Helper()
	here, there := testkit.Sides(tb)
	a = &world{pluginstore.New(tb, here.Store), here}
	b = &world{pluginstore.New(tb, there.Store), there}
	for _, w := range []*world{a, b} {
		w.Play(`pat listing.publish {} l=id digest=versions.0.module_sha256 << {"name":"total","version":"1.0.0"}
			pat audit.keys {} key=keys.0.verifier_key`)
	}
	return a, b
}

func (w *world) download() []byte { return w.Play(`pat listing.download {"id":"$l"}`) }

func (w *world) keyInput() string { return fmt.Sprintf(`{"key":%q}`, w.Names["key"]) }

func TestListingTravelsUnderItsKey(t *testing.T) {
	t.Parallel()
	a, b := origins(t)
	publish := func(input string, body []byte, want fault.Code) {
		t.Helper()
		if err := b.Send("listing.publish", input, body); (err != nil || want != "") && !fault.Is(err, want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}

	next := func(w *world, version string) []byte {
		w.Play(`pat listing.publish {} << {"name":"total","version":"` + version + `"}`)
		return w.download()
	}

	publish("{}", a.download(), fault.StatementInvalid)
	publish(b.keyInput(), a.download(), fault.StatementInvalid)
	publish(a.keyInput(), a.download(), "")
	b.Play(`root listing.list {} copy=items.0.id words=items.0.key_words -> items.*.publisher_id=root
		root listing.install {"id":"$copy"} -> module_sha256=` + a.Names["digest"])

	testkit.EqualText(t, len(bytes.Fields([]byte(b.Names["words"]))), 6)
	publish("{}", next(a, "1.1.0"), "")
	b.Play(`root listing.publish {} << {"name":"total","version":"1.2.0"} -> statement-invalid`)
	publish("{}", next(b, "1.2.0"), fault.StatementInvalid)
	publish(b.keyInput(), b.download(), "")
	publish("{}", next(a, "1.3.0"), fault.StatementInvalid)
	a.Play(`pat listing.update {"id":"$l","yank":{"version":"1.0.0","reason":"broken"}}`)
	b.Play(`root listing.get {"id":"$copy"} -> versions.*.version=1.2.0,1.1.0,1.0.0 !~yanked`)
	a.Comply()
	b.Comply()
}

func TestChangedByteIsRefused(t *testing.T) {
	t.Parallel()
	a, b := origins(t)
	signed, random, entries := a.download(), rand.New(rand.NewPCG(1, 2)), b.Solo.Length()
	for i := range signed {
		for _, other := range []byte{signed[i] ^ 1, signed[i] ^ 0x20, ' ', 0, byte(random.IntN(256))} {
			changed := slices.Clone(signed)
			changed[i] = other
			if other == signed[i] {
				continue
			}

			files, f := archive.Service{}.Unpack(changed)
			if f == nil {
				_, f = marketplace.Verify(files, a.Names["key"])
			}

			if f == nil {
				t.Errorf("byte %d can be %q in %q", i, changed[i], signed[max(i-20, 0):i+1])
			} else if random.IntN(500) == 0 && !fault.Is(b.Send("listing.publish", a.keyInput(), changed), f.Code) {
				t.Errorf("byte %d: publishing does not fail with %s", i, f.Code)
			}
		}
	}

	testkit.EqualText(t, b.Solo.Length(), entries)
	b.Play("test chunks {} -> =1")
}

func TestDownloadIsInstalledOnlyUnchanged(t *testing.T) {
	t.Parallel()
	a, b := origins(t)
	signed := a.download()
	for _, change := range [][2]string{{`"1.0.0"`, `"1.0.1"`}, {"_start", "_starT"}, {`"body"`, `"bodz"`}} {
		err := b.Send("plugin.install", "{}", bytes.Replace(signed, []byte(change[0]), []byte(change[1]), 1))
		if !fault.Is(err, fault.ValidationFailed) || !strings.Contains(err.Error(), "differs from its statement.json") {
			t.Errorf("%s: got %v", change[1], err)
		}
	}
	if err := b.Send("plugin.install", "{}", signed); err != nil {
		t.Error(err)
	}
}

func TestPrunedStatementIsPublishedAgain(t *testing.T) {
	t.Parallel()
	a, b := origins(t)
	const note = `{"type":"note","data":{}}`
	a.Play(`pat object.create_many {"items":[` + strings.Repeat(note+",", 255) + note + `]}`)
	a.Solo.System(audit.CheckpointStore.Operation, audit.CheckpointStoreInput{Note: a.side.Head().Note})
	a.Play(`root audit.admin_entries {"entity":"listing_version"} last=items.0.sequence
		root audit.get {"sequence":$last} head=hash
		root audit.set_retention {"prune_after_days":1}
		root audit.export {}
		flush
		wait 48h
		root audit.prune {"to":$last,"head":"$head"} -> base=$last
		pat listing.download {"id":"$l"} -> precondition-failed ~again
		root listing.install {"id":"$l"}
		pat listing.publish {} << {"name":"total","version":"1.0.0"} -> versions.#=1`)
	testkit.EqualText(t, b.Send("listing.publish", a.keyInput(), a.download()), nil)
}

func TestYankNotifiesManagersOnce(t *testing.T) {
	t.Parallel()
	w := pluginstore.New(t, testkit.NewSealed(t))
	w.Solo.Lead(notify.Task(w.Solo.Gateway, &notify.Totals{}, slog.New(slog.DiscardHandler)))
	const yanks = `notification.list {"topic":"plugins"} -> items.#=`
	w.Play(`pat listing.publish {"visibility":"public"} l=id << {"name":"total","version":"1.0.0"}
		una@org listing.install {"id":"$l"}
		una@org listing.install {"id":"$l","name":"second"}
		pat listing.publish {} << {"name":"total","version":"1.1.0"}
		eve@rival listing.install {"id":"$l"}
		pat listing.update {"id":"$l","yank":{"version":"1.0.0","reason":"broken"}}
		pat listing.update {"id":"$l","yank":{"version":"1.0.0","reason":"again"}}
		pat listing.update {"id":"$l","visibility":"private","yank":{"version":"1.1.0","reason":"last"}}
		until eve ` + yanks + `1
		una ` + yanks + `1
		erase pat
		una ` + yanks + `1 items.0.body~$l
		ada ` + yanks + `0`)
	w.Comply()
}

// BenchmarkListings reads the first page of 10,000 listings on disk, and searches them for a text that only the last one has.
func BenchmarkListings(b *testing.B) {
	db, err := badgerdb.Open(b.TempDir(), badgerdb.Options{})
	if err != nil {
		b.Fatal(err)
	}

	b.Cleanup(func() { testkit.EqualText(b, db.Close(), nil) })
	w := pluginstore.New(b, testkit.Bare(b, db))
	for i := range 10_000 {
		id := fmt.Sprint("publisher", i/100)
		if i%100 == 0 {
			w.Callers["pat"] = w.Solo.User(urn.ID(id))
			w.Play(`root principal.permit {"id":"` + id + `","permission":"listing.publish"}`)
		}
		w.Play(fmt.Sprintf(`pat listing.publish {"visibility":"public"} << {"name":"plugin-%d","version":"1.0.0","description":%q}`, i, bytes.Repeat([]byte("Checks Invoices. "), 12)))
	}

	for _, query := range []string{"", "plugin-9999"} {
		b.Run("query="+query, func(b *testing.B) {
			var took []time.Duration
			for b.Loop() {
				start := time.Now()
				page, err := marketplace.List.Call(b.Context(), w.Callers["zoe"], marketplace.ListInput{Query: query})
				took = append(took, time.Since(start))
				if err != nil || len(page.Items) == 0 {
					b.Fatal(page, err)
				}
			}
			slices.Sort(took)
			b.ReportMetric(took[len(took)*99/100].Seconds()*1000, "p99-ms")
		})
	}
}
