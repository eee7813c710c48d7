package partner

import (
	"crypto/rand"
	"encoding/hex"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"golang.org/x/mod/sumdb/note"
	"golang.org/x/mod/sumdb/tlog"
)

const proofHeader = "c2sp.org/tlog-proof@v1\nindex "

// entry has the members of a log entry that the protocol needs.
type entry struct {
	Action      string `json:"action"`
	AfterDigest string `json:"after_digest"`
	Link        string `json:"metadata.link,omitempty"`
	Sequence    int64  `json:"sequence"`
}

// record is an own statement without its proof, which depends on the size of the log.
type record struct {
	entry
	body, opening string
}

// merkleLog is the own transparency log. It keeps only hashes.
type merkleLog struct {
	signer note.Signer
	key    string
	size   int64
	hashes []tlog.Hash
}

func newLogKey(origin string) (signer note.Signer, key string) {
	private, key, err := note.GenerateKey(rand.Reader, origin)
	return must(note.NewSigner(must(private, err))), key
}

// ReadHashes implements tlog.HashReader.
func (l *merkleLog) ReadHashes(indexes []int64) ([]tlog.Hash, error) {
	found := make([]tlog.Hash, len(indexes))
	for i, index := range indexes {
		found[i] = l.hashes[index]
	}
	return found, nil
}

func (l *merkleLog) append(action, link string, body any) record {
	opening := random(32)
	r := record{body: Canonical(body), opening: hex.EncodeToString(opening)}
	r.entry = entry{action, mac(opening, "after\x00"+r.body), link, l.size + 1}
	l.hashes = append(l.hashes, must(tlog.StoredHashes(l.size, []byte(Canonical(r.entry)), l))...)
	l.size++
	return r
}

// prefix returns an independent log with the first entries of l.
func (l *merkleLog) prefix(size int64) merkleLog {
	return merkleLog{l.signer, l.key, size, slices.Clone(l.hashes[:tlog.StoredHashCount(size)])}
}

// head returns the text of the checkpoint at a size.
func (l *merkleLog) head(size int64) string {
	return checkpointText(l.signer.Name(), tlog.Tree{N: size, Hash: must(tlog.TreeHash(size, l))})
}

func checkpointText(origin string, tree tlog.Tree) string {
	return fmt.Sprintf("%s\n%d\n%s\n", origin, tree.N, tree.Hash)
}

func (l *merkleLog) sign(text string) string {
	return string(must(note.Sign(&note.Note{Text: text}, l.signer)))
}

func (l *merkleLog) checkpoint() string { return l.sign(l.head(l.size)) }

func (l *merkleLog) statement(r record) Statement {
	var proof strings.Builder
	fmt.Fprintf(&proof, "%s%d\n", proofHeader, r.Sequence-1)
	for _, h := range must(tlog.ProveRecord(l.size, r.Sequence-1, l)) {
		fmt.Fprintln(&proof, h)
	}
	return Statement{Canonical(r.entry), proof.String() + "\n" + l.checkpoint(), r.body, r.opening}
}

// growth has no hashes for a size that the log never had.
func (l *merkleLog) growth(from int64) Growth {
	if from <= 0 || from >= l.size {
		return Growth{from, []tlog.Hash{}}
	}
	return Growth{from, must(tlog.ProveTree(l.size, from, l))}
}

// incarnation splits an origin or the name in a log key at its last slash. The number is 0 if there is none.
func incarnation(key string) (prefix string, number int) {
	origin, _, _ := strings.Cut(key, "+")
	cut := strings.LastIndex(origin, "/") + 1
	number, err := strconv.Atoi(origin[cut:])
	if err != nil {
		return origin, 0
	}
	return origin[:cut], number
}

// succeed continues the log under the next origin and a new key, and returns the note of succession.
func (l *merkleLog) succeed() string {
	prefix, number := incarnation(l.key)
	signer, key := newLogKey(prefix + strconv.Itoa(number+1))
	succession := l.sign("weir-succession/1\n" + l.signer.Name() + "\n" + checkpointText(key, tlog.Tree{N: l.size, Hash: must(tlog.TreeHash(l.size, l))}))
	l.signer, l.key = signer, key
	return succession
}
