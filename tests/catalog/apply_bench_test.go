package catalog_test

import (
	"bytes"
	"crypto/sha256"
	"encoding/json"
	"syscall"
	"testing"
	"time"

	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/sample"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/tenancy/org"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/fsm/entry"
	"github.com/weir-store/weir/storage"
	"github.com/weir-store/weir/storage/badgerdb"
	"github.com/weir-store/weir/storage/key"
	"github.com/weir-store/weir/storage/memdb"
	"github.com/weir-store/weir/storage/rowcache"
	"github.com/weir-store/weir/tests/testkit"
)

// full is the number of commands in a log entry under high load.
const full = 256

// loader sends commands of alice as log entries, without the gateway.
type loader struct {
	*testkit.Solo
	b *testing.B
	// token is the token of actor, credential its key.
	token             string
	actor, credential urn.ID
	org               urn.ID
}

func newLoader(b *testing.B, engine storage.Engine) *loader {
	b.Helper()
	return loaderOf(b, engine, "alice")
}

func loaderOf(b *testing.B, engine storage.Engine, actor urn.ID) *loader {
	b.Helper()
	s := testkit.Bare(b, rowcache.New(engine, 64<<20, key.Hot))
	text := s.Token(actor)
	token, f := urn.ParseToken(text)
	if f != nil {
		b.Fatal(f)
	}
	return &loader{Solo: s, b: b, token: text, actor: actor, credential: token.KeyID}
}

func (l *loader) command(o *op.Operation, in any) entry.Command {
	l.b.Helper()
	raw, err := op.Marshal(in)
	if err != nil {
		l.b.Fatal(err)
	}
	return entry.Command{
		Actor: l.actor, Credential: l.credential, RequestID: "req_01890a5d0c1e7000a000000000000009",
		Trace: op.Trace{Client: "bench", OrgID: l.org}, Items: []entry.Item{{Op: o.Name, Schema: o.Schema, Input: raw}},
	}
}

// creates returns an entry that creates notes.
func (l *loader) creates(n int) []byte {
	l.b.Helper()
	commands := make([]entry.Command, n)
	for i := range commands {
		commands[i] = l.command(objects.Create.Operation, objects.CreateInput{Type: "note", Data: note})
	}
	return l.Pack(commands)
}

// keyed adds an idempotency key to each command of an entry. renew replaces the keys by new ones.
func (l *loader) keyed(data []byte) (keyed []byte, renew func()) {
	l.b.Helper()
	e, err := entry.Decode(data)
	if err != nil {
		l.b.Fatal(err)
	}
	for i := range e.Commands {
		e.Commands[i].Idempotency = &entry.Idempotency{Key: sha256.Sum256([]byte{byte(i), byte(i >> 8)})}
	}
	if keyed, err = entry.Encode(e); err != nil {
		l.b.Fatal(err)
	}
	keys := make([][]byte, len(e.Commands))
	for i := range e.Commands {
		key := e.Commands[i].Idempotency.Key
		at := bytes.Index(keyed, key[:])
		if at < 0 {
			l.b.Fatal("the entry does not contain its idempotency key")
		}
		keys[i] = keyed[at:][:len(key)]
	}
	return keyed, func() {
		for _, key := range keys {
			next := sha256.Sum256(key)
			copy(key, next[:])
		}
	}
}

// run applies an entry and returns the ids in its outputs.
func (l *loader) run(data []byte) []urn.ID {
	l.b.Helper()
	replies := l.Append(data)
	ids := make([]urn.ID, len(replies))
	for i, reply := range replies {
		out, err := entry.OutcomeOf(reply)
		if err != nil {
			l.b.Fatal(err)
		}
		if f, err := out.Fault(); f != nil || err != nil {
			l.b.Fatal(f, err)
		}
		var made struct{ ID urn.ID }
		if err := json.Unmarshal(out.Outputs[0], &made); err != nil {
			l.b.Fatal(err)
		}
		ids[i] = made.ID
	}
	return ids
}

// share shares objects into a scope.
func (l *loader) share(scope urn.ID, ids []urn.ID) {
	l.b.Helper()
	commands := make([]entry.Command, len(ids))
	for i, id := range ids {
		commands[i] = l.command(tenancy.Project.Operation, tenancy.ProjectInput{ID: scope, ObjectID: id})
	}
	l.run(l.Pack(commands))
}

func onDisk(b *testing.B, dir string) storage.Engine {
	b.Helper()
	db, err := badgerdb.Open(dir, badgerdb.Options{})
	if err != nil {
		b.Fatal(err)
	}
	b.Cleanup(func() {
		if err := db.Close(); err != nil {
			b.Error(err)
		}
	})
	return db
}

// BenchmarkApply measures the work of each node for an entry of creates: decoding,
// authorization, writes and commit. Keyed commands have a new idempotency key each.
func BenchmarkApply(b *testing.B) {
	for _, engine := range []struct {
		name  string
		open  func(b *testing.B) storage.Engine
		keyed bool
		inOrg bool
	}{
		{"memory", func(*testing.B) storage.Engine { return memdb.New() }, false, false},
		{"disk", func(b *testing.B) storage.Engine { b.Helper(); return onDisk(b, b.TempDir()) }, false, false},
		{"disk-keyed", func(b *testing.B) storage.Engine { b.Helper(); return onDisk(b, b.TempDir()) }, true, false},
		{"disk-org", func(b *testing.B) storage.Engine { b.Helper(); return onDisk(b, b.TempDir()) }, false, true},
	} {
		b.Run(engine.name, func(b *testing.B) {
			l := loaderOf(b, engine.open(b), sample.User)
			if engine.inOrg {
				made, err := org.Create.Call(b.Context(), l.As(l.token), org.CreateInput{})
				if err != nil {
					b.Fatal(err)
				}
				l.org = made.Org.ID
			}
			data, renew := l.creates(full), func() {}
			if engine.keyed {
				data, renew = l.keyed(data)
			}
			l.run(data)
			b.ReportAllocs()
			began, n := processor(b), 0
			for b.Loop() {
				renew()
				l.Append(data)
				n += full
			}
			b.ReportMetric(float64((processor(b)-began).Nanoseconds())/float64(n), "cpu-ns/create")
		})
	}
}

// processor returns the CPU time of the process, which is more reliable than elapsed time if
// other processes run.
func processor(b *testing.B) time.Duration {
	b.Helper()
	var u syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &u); err != nil {
		b.Fatal(err)
	}
	return time.Duration(u.Utime.Nano() + u.Stime.Nano())
}
