package gossip

import (
	"bytes"
	"context"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"
)

func start(t *testing.T, meta Meta, key byte, seeds ...string) *Gossip {
	t.Helper()
	return startWith(t, Config{Bind: "127.0.0.1:0", Seeds: seeds, Meta: meta}, key)
}

// await waits until the peers of a node are as wanted.
func await(t *testing.T, g *Gossip, what string, wanted func([]Meta) bool) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 20*time.Second)
	defer cancel()
	for {
		changed := g.Changed()
		if wanted(g.Peers()) {
			return
		}
		select {
		case <-changed:
		case <-ctx.Done():
			t.Fatalf("never: %s; peers are %+v", what, g.Peers())
		}
	}
}

func servers(peers []Meta) []string {
	var ids []string
	for _, p := range peers {
		ids = append(ids, p.Server)
	}
	return ids
}

func sees(ids ...string) func([]Meta) bool {
	return func(p []Meta) bool { return slices.Equal(servers(p), ids) }
}

func TestNodesFindEachOtherAndHearUpdates(t *testing.T) {
	a := start(t, Meta{Server: "a", Expect: 3, Address: "a:1"}, 1)
	b := start(t, Meta{Server: "b"}, 1, a.Addr())
	c := start(t, Meta{Server: "c"}, 1, a.Addr())
	for _, g := range []*Gossip{a, b, c} {
		await(t, g, "all three", sees("a", "b", "c"))
	}
	if got := b.Peers()[0]; got.Expect != 3 || got.Address != "a:1" {
		t.Errorf("b hears %+v of a", got)
	}
	if err := a.Update(func(m *Meta) { m.Cluster, m.Sees = "k", "abc" }); err != nil {
		t.Fatal(err)
	}
	await(t, c, "the update", func(p []Meta) bool { return p[0].Cluster == "k" && p[0].Sees == "abc" })
}

// With the race detector, this test fails for a read of a node that memberlist owns.
func TestAddressesDuringUpdates(t *testing.T) {
	t.Parallel()
	a := start(t, Meta{Server: "a"}, 1)
	b := start(t, Meta{Server: "b"}, 1, a.Addr())
	await(t, a, "both", sees("a", "b"))

	want := []string{a.Addr(), b.Addr()}
	slices.Sort(want)

	var updates sync.WaitGroup
	defer updates.Wait()
	for level := range uint64(2) {
		updates.Go(func() {
			// The error only reports that the broadcast took long.
			_ = a.Update(func(m *Meta) { m.Level = level + 1 })
		})
	}

	if got := a.Seeds(); !slices.Equal(got, want) {
		t.Errorf("Seeds() = %v, want %v", got, want)
	}
	if got := a.Addr(); !slices.Contains(want, got) || got == b.Addr() {
		t.Errorf("Addr() = %s, want the address in %v that is not %s", got, want, b.Addr())
	}
}

func TestRekeyLeavesOnlyTheGivenKeys(t *testing.T) {
	t.Parallel()
	// Each letter stands for a key.
	keysOf := func(letters string) (keys [][]byte) {
		for _, letter := range []byte(letters) {
			keys = append(keys, bytes.Repeat([]byte{letter}, 32))
		}
		return keys
	}

	g := start(t, Meta{Server: "a"}, 'a')
	for _, want := range []string{"ab", "ba", "b", "bcde", "be", "fg", "h"} {
		held := g.Keys()
		before := slices.Clone(held)
		if err := g.Rekey(keysOf(want)); err != nil {
			t.Fatalf("Rekey(%s): %v", want, err)
		}

		got := slices.Clone(g.Keys())
		slices.SortFunc(got[1:], bytes.Compare)
		if !slices.EqualFunc(got, keysOf(want), bytes.Equal) {
			t.Errorf("Rekey(%s) left the keys %.1s, want only the given ones, with the same first key", want, got)
		}
		if !slices.EqualFunc(held, before, bytes.Equal) {
			t.Errorf("Rekey(%s) changed the keys that a reader holds to %.1s, want %.1s", want, held, before)
		}
	}
}

func TestForeignersAreNotHeard(t *testing.T) {
	a := start(t, Meta{Server: "a", Cluster: "one"}, 1)
	key := start(t, Meta{Server: "b", Cluster: "one"}, 2)
	other := start(t, Meta{Server: "c", Cluster: "two"}, 1)
	for name, g := range map[string]*Gossip{"another key": key, "another cluster": other} {
		if _, err := g.list.Join([]string{a.Addr()}); err == nil {
			t.Errorf("%s: joined", name)
		}
		if !sees("a")(a.Peers()) {
			t.Errorf("%s: a hears %v", name, servers(a.Peers()))
		}
	}
	empty := start(t, Meta{Server: "d"}, 1, a.Addr())
	await(t, empty, "a cluster to join", func(p []Meta) bool { return len(p) == 2 && p[0].Cluster == "one" })
}

func TestMetaOfRealisticSizeFits(t *testing.T) {
	name := string(bytes.Repeat([]byte("n"), 63))
	g := start(t, Meta{
		Server: name + ".01234567", Cluster: "0123456789abcdef0123456789abcdef", Level: 1 << 40,
		Address: name + ".example.internal:8421", HTTP: name + ".example.internal:8420", Expect: 99, Sees: "0123456789abcdef",
	}, 1)
	if b := g.NodeMeta(512); len(b) == 0 {
		t.Error("the largest realistic meta does not fit into 512 bytes")
	}
}

func TestSolitudeIsToldAfterAWhile(t *testing.T) {
	var s aloneReminder
	var told []int
	for second := range 140 {
		if alone := second != 70; s.tell(time.Unix(int64(second), 0), alone) {
			told = append(told, second)
		}
	}
	if want := []int{5, 65, 76, 136}; !slices.Equal(told, want) {
		t.Errorf("told after %v seconds, want %v", told, want)
	}
}

func TestLinesOfMemberlist(t *testing.T) {
	for line, want := range map[string]string{
		"2026/12/19 04:52:55 [INFO] memberlist: Suspect n3.1 has failed, no acks received":                `level=DEBUG`,
		"2026/12/19 04:52:55 [ERR] memberlist: Push/Pull with n3.1 failed: dial tcp: connection refused":  `level=DEBUG`,
		"2026/12/19 04:52:55 [WARN] memberlist: Was able to connect to n3.1 over TCP but UDP probes fail": `level=WARN`,
		"2026/12/19 04:52:55 [ERR] memberlist: Decrypt packet failed: no key fits":                        `level=ERROR`,
	} {
		var b bytes.Buffer
		if _, err := (lines{slog.New(slog.NewTextHandler(&b, &slog.HandlerOptions{Level: slog.LevelDebug}))}).Write([]byte(line)); err != nil || !strings.Contains(b.String(), want) {
			t.Errorf("%s is logged as %s (%v)", line, b.String(), err)
		}
	}
}
