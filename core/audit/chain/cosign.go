package chain

import (
	"crypto/ed25519"
	"crypto/sha256"
	"encoding/base64"
	"encoding/binary"
	"errors"
	"fmt"
	"strconv"
	"strings"

	"filippo.io/mldsa"
	"golang.org/x/mod/sumdb/note"
)

// Key types of C2SP tlog-cosignature.
const (
	typeEd25519 = 0x04
	typeMLDSA44 = 0x06
)

// Witness is the public key of a witness, which cosigns checkpoints after it has
// verified that the log only grew. It implements note.Verifier.
type Witness struct {
	name string
	hash uint32
	// Exactly one of the keys is set.
	ed25519 ed25519.PublicKey
	mldsa44 *mldsa.PublicKey
}

var errWitness = errors.New("chain: not a verifier key for cosignatures")

// ParseWitness parses the verifier key of a witness: its name, hash and key. The key is
// of type 4 (Ed25519) or 6 (ML-DSA-44).
func ParseWitness(verifierKey string) (*Witness, error) {
	name, rest, _ := strings.Cut(verifierKey, "+")
	hash, encoded, _ := strings.Cut(rest, "+")
	raw, err := base64.StdEncoding.DecodeString(encoded)
	if err != nil || len(raw) == 0 || name == "" || strings.ContainsAny(name, " \n") {
		return nil, errWitness
	}
	w := &Witness{name: name, hash: keyHash(name, raw)}
	if given, err := strconv.ParseUint(hash, 16, 32); err != nil || len(hash) != 8 || given != uint64(w.hash) {
		return nil, errWitness
	}
	switch key := raw[1:]; {
	case raw[0] == typeEd25519 && len(key) == ed25519.PublicKeySize:
		w.ed25519 = key
	case raw[0] == typeMLDSA44 && len(name) <= maxSignedName:
		if w.mldsa44, err = mldsa.NewPublicKey(mldsa.MLDSA44(), key); err != nil {
			return nil, errWitness
		}
	default:
		return nil, errWitness
	}
	return w, nil
}

// keyHash returns the ID of a key in signature lines. The key has its type as prefix.
func keyHash(name string, key []byte) uint32 {
	sum := sha256.Sum256(append([]byte(name+"\n"), key...))
	return binary.BigEndian.Uint32(sum[:])
}

// PostQuantum reports whether the key is an ML-DSA-44 key.
func (w *Witness) PostQuantum() bool { return w.mldsa44 != nil }

// Name implements note.Verifier.
func (w *Witness) Name() string { return w.name }

// KeyHash implements note.Verifier.
func (w *Witness) KeyHash() uint32 { return w.hash }

// Verify implements note.Verifier. The signature is a time in seconds, followed by the
// signature of that time and the text.
func (w *Witness) Verify(text, signature []byte) bool {
	if len(signature) < 8 {
		return false
	}
	at, signature := binary.BigEndian.Uint64(signature), signature[8:]
	if at >= 1<<63 {
		return false
	}
	if !w.PostQuantum() {
		return len(signature) == ed25519.SignatureSize && ed25519.Verify(w.ed25519, CosignedText(text, at), signature)
	}
	c, err := parseCheckpoint(string(text))
	return err == nil && mldsa.Verify(w.mldsa44, c.cosignedMessage(w.name, at), signature, nil) == nil
}

// maxSignedName is the greatest length of a name in a cosigned_message.
const maxSignedName = 255

// cosignedMessage returns what an ML-DSA-44 key signs: the structure cosigned_message of
// C2SP tlog-cosignature, for a whole tree.
func (c *Checkpoint) cosignedMessage(witness string, at uint64) []byte {
	m := append([]byte("subtree/v1\n\x00"), byte(len(witness)))
	m = binary.BigEndian.AppendUint64(append(m, witness...), at)
	m = append(append(m, byte(len(c.Origin))), c.Origin...)
	m = binary.BigEndian.AppendUint64(m, 0) // the index of the first leaf
	return append(binary.BigEndian.AppendUint64(m, c.Size), c.Root[:]...)
}

// CosignedText returns what the Ed25519 key of a witness signs for the text of a
// checkpoint.
func CosignedText(text []byte, at uint64) []byte {
	return append([]byte("cosignature/v1\ntime "+strconv.FormatUint(at, 10)+"\n"), text...)
}

// Cosignature is the signature of a witness under a checkpoint.
type Cosignature struct {
	// Line is the signature line of the note, including the newline.
	Line string
	// Time is the time of signing according to the witness, in seconds since 1970.
	Time uint64
}

// Cosigned returns the cosignature of the witness from the signature lines of a signed
// checkpoint. Lines of other keys are ignored.
func (w *Witness) Cosigned(signed []byte, lines string) (Cosignature, error) {
	text, _, ok := strings.Cut(string(signed), "\n\n")
	if !ok {
		return Cosignature{}, errCheckpoint
	}
	n, err := note.Open([]byte(text+"\n\n"+lines), note.VerifierList(w))
	if err != nil {
		return Cosignature{}, fmt.Errorf("chain: cosignature: %w", err)
	}
	s := n.Sigs[0]
	raw, err := base64.StdEncoding.DecodeString(s.Base64)
	if err != nil {
		return Cosignature{}, fmt.Errorf("chain: cosignature: %w", err)
	}
	at := binary.BigEndian.Uint64(raw[4:])
	if at == 0 && w.PostQuantum() {
		return Cosignature{}, errors.New("chain: the cosignature has no time, so it does not state that the checkpoint was the newest")
	}
	return Cosignature{Line: signatureLine(s.Name, s.Base64), Time: at}, nil
}
