package connector

import (
	"crypto/ed25519"
	"fmt"
	"strconv"
	"strings"

	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/audit/chain"
	"github.com/weir-store/weir/core/audit/witness"
	"github.com/weir-store/weir/core/connector/wire"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/system"
)

// Keys derives the private keys of the cluster from the log seed in its keyring. Applying the log never uses them.
type Keys struct{ seeds witness.Seeds }

// NewKeys returns the keys of a keyring.
func NewKeys(seeds witness.Seeds) Keys { return Keys{seeds} }

func (k Keys) log(origin string) (*chain.Key, error) {
	seed, err := k.seeds.Seed(origin)
	if err != nil {
		return nil, err
	}
	return chain.NewKey(origin, seed)
}

// Cosign returns the cosignature of a checkpoint of the partner; "" if its origin is a witnessed log, or has another key in an older
// connector. A cosignature names neither the link nor the key, so a partner could otherwise get a false history of that log cosigned.
func (k Keys) Cosign(v state.View, c *Row, checkpoint *wire.Head, at state.Time) (string, error) {
	origin, _, _ := strings.Cut(c.Partner.LogKey, "+")
	if checkpoint.Note == "" || witness.Registered(v, origin) {
		return "", nil
	}
	for _, older := range Open(v) {
		if older.ID < c.ID && older.InForce != "" && older.Partner.LogKey != c.Partner.LogKey && strings.HasPrefix(older.Partner.LogKey, origin+"+") {
			return "", nil
		}
	}
	cosigner, err := witness.OwnCosigner(v, k.seeds)
	if err != nil {
		return "", err
	}
	return cosigner.Cosign(checkpoint.Text(), uint64(at/state.Second)), nil
}

// Secret returns the secret of an invitation.
func (k Keys) Secret(link string) ([32]byte, error) { return k.seeds.Seed("invitation/" + link) }

func (k Keys) tls(own *Own, generation uint64) (ed25519.PrivateKey, error) {
	label := "tls/" + strconv.FormatUint(generation, 10)
	if own.CopyID != "" {
		label += "/" + own.CopyID
	}
	seed, err := k.seeds.Seed(label)
	return ed25519.NewKeyFromSeed(seed[:]), err
}

// Served returns the TLS keys that the cluster serves, oldest first.
func (k Keys) Served(own *Own) (keys []ed25519.PrivateKey, err error) {
	for generation := own.Oldest; generation <= own.Newest; generation++ {
		key, err := k.tls(own, generation)
		if err != nil {
			return nil, err
		}
		keys = append(keys, key)
	}
	return keys, nil
}

// Client returns the TLS key to present to a partner: the newest that it knows.
func (k Keys) Client(own *Own, f *Flow) (ed25519.PrivateKey, error) {
	if f.Delivered >= own.RotatedAt {
		return k.tls(own, own.Newest)
	}
	return k.tls(own, own.Oldest)
}

// Identity returns the body of the identity statement for a record.
func (k Keys) Identity(v state.View, own *Own) (wire.Identity, error) {
	log, err := k.log(originOf(v, system.IncarnationOf(v)))
	if err != nil {
		return wire.Identity{}, err
	}
	cosigner, err := witness.OwnCosigner(v, k.seeds)
	if err != nil {
		return wire.Identity{}, err
	}
	served, err := k.Served(own)
	i := wire.Identity{Endpoints: own.Endpoints(), LogKey: log.VerifierKey(), Protocols: []uint64{wire.Protocol}, WitnessKey: cosigner.VerifierKey()}
	i.Extensions = own.Extensions

	for _, key := range served {
		i.TLSKeys = append(i.TLSKeys, wire.Pin(key))
	}
	return i, err
}

// Successions returns the notes by which the keys of earlier incarnations name the current one, newest first, if the partner has
// not accepted it yet. The partner has pinned one of these keys, but a restore may have lost which.
func (k Keys) Successions(v state.View, c *Row, f *Flow) (notes []string, err error) {
	if !c.AwaitsSuccession(v, f) {
		return nil, nil
	}
	next := chain.Succession{NewKey: OwnIdentity(v).LogKey, Size: audit.Size(v)}
	for n := system.IncarnationOf(v) - 1; n >= c.Incarnation; n-- {
		next.OldOrigin, next.Size = originOf(v, n), min(next.Size, audit.RestoredSize(v, n))
		next.Root = audit.Root(v, next.Size)
		old, err := k.log(next.OldOrigin)
		if err != nil {
			return nil, err
		}
		note, err := old.SignSuccession(&next)
		if err != nil {
			return nil, err
		}
		notes = append(notes, string(note))
	}
	return notes, nil
}

func originOf(v state.View, incarnation uint64) string {
	if s, founded := system.Load(v); founded {
		return chain.Origin(s.ClusterID, incarnation)
	}
	return ""
}

// Prover turns entries into statements, under one checkpoint that is signed but not stored. It is valid as long as its view.
type Prover struct {
	view state.View
	// Head is the checkpoint, and LogKey its signer.
	Head   wire.Head
	LogKey string
}

// Prover signs a checkpoint of a view. The proofs come from the newest state, since the edge of the tree has no history.
func (k Keys) Prover(v state.View) (*Prover, error) {
	c := audit.Current(v)
	log, err := k.log(c.Origin)
	if err != nil {
		return nil, fmt.Errorf("connector: derive the log key: %w", err)
	}
	note, err := log.Sign(c)
	newest, _ := state.Newest(v)
	return &Prover{view: newest, LogKey: log.VerifierKey(), Head: wire.Head{Size: c.Size, Root: c.Root, Note: string(note)}}, err
}

// Statement returns the statement of an entry; false if the entry was pruned or compacted.
func (p *Prover) Statement(sequence uint64) (*wire.Statement, bool) {
	e, ok := audit.Prove(p.view, sequence, p.Head.Size)
	if !ok {
		return nil, false
	}
	return &wire.Statement{
		Entry: string(e.Entry), Proof: chain.FormatProof(sequence-1, e.Path, []byte(p.Head.Note)), Body: string(e.Body), Opening: chain.HexBytes(e.Opening),
	}, true
}

// Growth proves that the checkpoint extends an earlier size.
func (p *Prover) Growth(from uint64) wire.Growth { return GrowthOf(p.view, from, p.Head.Size) }

// GrowthOf proves the growth of the trail between two sizes. If from is the greater one, the proof is empty, and the partner rejects it.
func GrowthOf(v state.View, from, to uint64) wire.Growth {
	return wire.NewGrowth(from, audit.ConsistencyHashes(v, min(from, to), to))
}
