package chain

import (
	"encoding/base64"
	"errors"
	"strconv"
	"strings"
)

// Succession names the key of the log that continues an older one after a restore. It is signed
// by the key of the old log.
type Succession struct {
	// OldOrigin is the old log, and NewKey the verifier key of the new one.
	OldOrigin, NewKey string
	// Size and Root describe the tree that both logs have in common.
	Size uint64
	Root [32]byte
}

const successionFormat = "weir-succession/1"

var errSuccession = errors.New("chain: the signed text is not a succession of this log")

func (s *Succession) text() string {
	return successionFormat + "\n" + s.OldOrigin + "\n" + s.NewKey + "\n" + strconv.FormatUint(s.Size, 10) + "\n" +
		base64.StdEncoding.EncodeToString(s.Root[:]) + "\n"
}

// SignSuccession returns the succession as a signed note. k is the key of the old log.
func (k *Key) SignSuccession(s *Succession) ([]byte, error) {
	if _, err := parseSuccession(s.text(), k.name); err != nil {
		return nil, err
	}
	return k.sign(s.text())
}

// OpenSuccession verifies a signed succession with the verifier key of the old log.
func OpenSuccession(signed []byte, oldVerifierKey string) (*Succession, error) {
	n, err := openNote(signed, oldVerifierKey)
	if err != nil {
		return nil, err
	}
	return parseSuccession(n.Text, n.Sigs[0].Name)
}

func parseSuccession(text, oldOrigin string) (*Succession, error) {
	lines := strings.SplitN(text, "\n", 6)
	if len(lines) != 6 || lines[0] != successionFormat || lines[1] != oldOrigin || lines[5] != "" {
		return nil, errSuccession
	}
	size, isSize := parseSize(lines[3])
	root, isHash := parseHash(lines[4])
	if _, err := NameOf(lines[2]); err != nil || !isSize || !isHash {
		return nil, errSuccession
	}
	return &Succession{OldOrigin: oldOrigin, NewKey: lines[2], Size: size, Root: root}, nil
}
