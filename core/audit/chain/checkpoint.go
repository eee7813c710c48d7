package chain

import (
	"crypto/ed25519"
	"encoding/base64"
	"errors"
	"fmt"
	"strconv"
	"strings"

	"golang.org/x/mod/sumdb/note"
)

// Origin returns the name of a log and of its signing key. Each incarnation of a cluster
// has its own log.
func Origin(clusterID string, incarnation uint64) string {
	return "weir/" + clusterID + "/" + strconv.FormatUint(incarnation, 10)
}

// Checkpoint is the signed statement about a log: the root of the tree over the first Size
// entries. Its text has the format of C2SP tlog-checkpoint, without extension lines.
type Checkpoint struct {
	Origin string
	Size   uint64
	Root   [32]byte
}

// Text returns the three lines that are signed.
func (c *Checkpoint) Text() string {
	return c.Origin + "\n" + strconv.FormatUint(c.Size, 10) + "\n" + base64.StdEncoding.EncodeToString(c.Root[:]) + "\n"
}

// errCheckpoint is returned for a note with a valid signature and an invalid text.
var errCheckpoint = errors.New("chain: the signed text is not a checkpoint of this log")

// Open verifies a signed checkpoint with the verifier key of its log. The name of the key
// must be the origin.
func Open(signed []byte, verifierKey string) (*Checkpoint, error) {
	n, err := openNote(signed, verifierKey)
	if err != nil {
		return nil, err
	}
	c, err := parseCheckpoint(n.Text)
	if err != nil || c.Origin != n.Sigs[0].Name {
		return nil, errCheckpoint
	}
	return c, nil
}

// openNote verifies a signed note. Its only verified signature was made with the key.
func openNote(signed []byte, verifierKey string) (*note.Note, error) {
	verifier, err := note.NewVerifier(verifierKey)
	if err != nil {
		return nil, fmt.Errorf("chain: verifier key: %w", err)
	}
	n, err := note.Open(signed, note.VerifierList(verifier))
	if err != nil {
		return nil, fmt.Errorf("chain: signed note: %w", err)
	}
	return n, nil
}

// signatureLine returns a line of a signed note for the name of a key and a signature in base64.
func signatureLine(name, signature string) string { return "— " + name + " " + signature + "\n" }

// parseCheckpoint parses the signed text of a checkpoint without extension lines.
func parseCheckpoint(text string) (*Checkpoint, error) {
	lines := strings.SplitN(text, "\n", 4)
	if len(lines) != 4 || lines[3] != "" {
		return nil, errCheckpoint
	}
	size, isSize := parseSize(lines[1])
	root, isHash := parseHash(lines[2])
	if !isSize || !isHash {
		return nil, errCheckpoint
	}
	return &Checkpoint{Origin: lines[0], Size: size, Root: root}, nil
}

// Key is the private key of a log. It is stored in the cluster's keyring, never in the
// state.
type Key struct {
	name    string
	private ed25519.PrivateKey
	hash    uint32
}

// NewKey returns the key of a log for its name and a secret seed.
func NewKey(origin string, seed [32]byte) (*Key, error) {
	k := &Key{name: origin, private: ed25519.NewKeyFromSeed(seed[:])}
	verifier, err := note.NewVerifier(k.VerifierKey())
	if err != nil {
		return nil, fmt.Errorf("chain: key of %s: %w", origin, err)
	}
	k.hash = verifier.KeyHash()
	return k, nil
}

// VerifierKey returns the public key in the format of signed notes: name, hash and key.
func (k *Key) VerifierKey() string {
	text, err := note.NewEd25519VerifierKey(k.name, k.private.Public().(ed25519.PublicKey))
	if err != nil {
		panic(err) // an Ed25519 key always has a valid length
	}
	return text
}

// Sign returns the checkpoint as a signed note.
func (k *Key) Sign(c *Checkpoint) ([]byte, error) { return k.sign(c.Text()) }

func (k *Key) sign(text string) ([]byte, error) {
	signed, err := note.Sign(&note.Note{Text: text}, signer{k})
	if err != nil {
		return nil, fmt.Errorf("chain: sign: %w", err)
	}
	return signed, nil
}

// signer implements note.Signer. It is separate from Key so that Key can only sign
// checkpoints and successions.
type signer struct{ key *Key }

func (s signer) Name() string                     { return s.key.name }
func (s signer) KeyHash() uint32                  { return s.key.hash }
func (s signer) Sign(text []byte) ([]byte, error) { return ed25519.Sign(s.key.private, text), nil }

// NameOf returns the name in a verifier key.
func NameOf(verifierKey string) (string, error) {
	v, err := note.NewVerifier(verifierKey)
	if err != nil {
		return "", fmt.Errorf("chain: verifier key: %w", err)
	}
	return v.Name(), nil
}
