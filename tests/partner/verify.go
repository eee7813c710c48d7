package partner

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"golang.org/x/mod/sumdb/note"
	"golang.org/x/mod/sumdb/tlog"
)

// Verified is a statement of the other side whose checkpoint, inclusion proof and digest are valid.
type Verified struct {
	Action, Link, Body string
	Sequence           int64
	Tree               tlog.Tree
}

// openNote returns the lines of a note that a key has signed.
func openNote(key, signed string) ([]string, error) {
	verifier, err := note.NewVerifier(key)
	if err != nil {
		return nil, err
	}
	n, err := note.Open([]byte(signed), note.VerifierList(verifier))
	if err != nil {
		return nil, err
	}
	return strings.Split(strings.TrimSuffix(n.Text, "\n"), "\n"), nil
}

func parseTree(size, root string) (tlog.Tree, error) {
	n, sizeErr := strconv.ParseUint(size, 10, 53)
	hash, rootErr := tlog.ParseHash(root)
	return tlog.Tree{N: int64(n), Hash: hash}, errors.Join(sizeErr, rootErr)
}

func originOf(key string) string {
	origin, _, _ := strings.Cut(key, "+")
	return origin
}

// OpenCheckpoint returns the tree of a checkpoint that a log key has signed.
func OpenCheckpoint(key, signed string) (tlog.Tree, error) {
	lines, err := openNote(key, signed)
	if err != nil {
		return tlog.Tree{}, invalid(1, err.Error())
	}
	if len(lines) != 3 || lines[0] != originOf(key) {
		return tlog.Tree{}, invalid(1, "the note is not a checkpoint of this log")
	}
	tree, err := parseTree(lines[1], lines[2])
	if err != nil {
		return tlog.Tree{}, invalid(1, err.Error())
	}
	return tree, nil
}

// Verify checks that a statement is in the log with this key, and that it commits to its body.
func Verify(key string, s Statement) (Verified, error) {
	head, checkpoint, _ := strings.Cut(s.Proof, "\n\n")
	tree, err := OpenCheckpoint(key, checkpoint)
	if err != nil {
		return Verified{}, err
	}
	head, ok := strings.CutPrefix(head, proofHeader)
	lines := strings.Split(head, "\n")
	index, err := strconv.ParseInt(lines[0], 10, 64)
	path := make(tlog.RecordProof, len(lines)-1)
	for i := 0; i < len(path) && err == nil; i++ {
		path[i], err = tlog.ParseHash(lines[i+1])
	}
	var e entry
	if !ok || err != nil || tlog.CheckRecord(path, tree.N, tree.Hash, index, tlog.RecordHash([]byte(s.Entry))) != nil ||
		json.Unmarshal([]byte(s.Entry), &e) != nil || e.Sequence != index+1 {
		return Verified{}, invalid(2, "the entry is not in the tree")
	}
	if !opens(e.AfterDigest, s.Opening, "after\x00"+s.Body) {
		return Verified{}, invalid(3, "the entry does not commit to the body")
	}
	return Verified{e.Action, e.Link, s.Body, e.Sequence, tree}, nil
}

// Decode checks action and link, and decodes the body.
func (v Verified) Decode(action, link string, body any) error {
	if v.Action != action || v.Link != link || json.Unmarshal([]byte(v.Body), body) != nil {
		return invalid(4, fmt.Sprintf("expected %s for the link %q, got %s for %q", action, link, v.Action, v.Link))
	}
	return nil
}

func (v Verified) identity(logKey string) (Identity, error) {
	var id Identity
	if err := v.Decode("connector_identity", "", &id); err != nil {
		return id, err
	}
	if id.LogKey != logKey || len(id.TLSKeys) < 1 || len(id.TLSKeys) > 4 || len(id.Endpoints) > 16 || !slices.Contains(id.Protocols, 1) ||
		slices.ContainsFunc(id.TLSKeys, func(pin string) bool { return len(pin) != 64 }) {
		return id, invalid(4, "the identity is malformed or has another log key")
	}
	return id, nil
}

// Remote is the stored state of the other side.
type Remote struct {
	Identity
	Tree    tlog.Tree // the stored size and root of its log
	Handled int64     // the highest sequence of its control statements
}

// firstContact verifies an identity statement with the key in its own body.
func firstContact(s Statement) (Remote, error) {
	var claimed Identity
	if err := json.Unmarshal([]byte(s.Body), &claimed); err != nil {
		return Remote{}, invalid(4, err.Error())
	}
	v, err := Verify(claimed.LogKey, s)
	if err != nil {
		return Remote{}, err
	}
	id, err := v.identity(claimed.LogKey)
	return Remote{id, v.Tree, v.Sequence}, err
}

// checkGrowth checks that a consistency proof leads from the stored tree to the next one.
func checkGrowth(stored tlog.Tree, g Growth, next tlog.Tree) error {
	switch {
	case next == stored:
		return nil
	case next.N == stored.N:
		return invalid(5, "two checkpoints have one size and different roots")
	case g.From != stored.N:
		e := conflict("growth-mismatch", "the proof does not start at the stored size")
		e.Seen = stored.N
		return e
	case stored.N > 0 && tlog.CheckTree(g.Hashes, next.N, next.Hash, stored.N, stored.Hash) != nil:
		return invalid(5, "the checkpoint does not continue the stored tree")
	}
	return nil
}

// succeeded returns the state of the other side after a note of succession.
func (r Remote) succeeded(succession string) (Remote, error) {
	if lines := strings.Split(succession, "\n"); len(lines) > 2 && lines[2] == r.LogKey {
		return r, nil
	}
	refused := conflict("superseded", "the succession does not continue the pinned key")
	lines, err := openNote(r.LogKey, succession)
	if err != nil || len(lines) != 5 || lines[0] != "weir-succession/1" || lines[1] != originOf(r.LogKey) {
		return r, refused
	}
	oldName, oldNumber := incarnation(r.LogKey)
	newName, newNumber := incarnation(lines[2])
	if r.Tree, err = parseTree(lines[3], lines[4]); err != nil || newName != oldName || newNumber <= oldNumber {
		return r, refused
	}
	r.LogKey, r.Handled = lines[2], min(r.Handled, r.Tree.N)
	return r, nil
}
