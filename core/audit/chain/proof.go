package chain

import (
	"encoding/base64"
	"errors"
	"fmt"
	"strconv"
	"strings"

	"golang.org/x/mod/sumdb/tlog"

	"github.com/weir-store/weir/core/slicesx"
)

// maxSizeBits limits sizes and indexes, so that they are exact in JSON.
const maxSizeBits = 53

// maxProofLines is the greatest number of hashes in a proof.
const maxProofLines = 63

// CheckInclusion verifies that an entry is the leaf with an index, from 0, in the tree of a
// checkpoint.
func CheckInclusion(path [][32]byte, c *Checkpoint, index uint64, entry []byte) error {
	if index >= c.Size || c.Size>>maxSizeBits != 0 {
		return errors.New("chain: the index is not within the tree")
	}
	if err := tlog.CheckRecord(tlogHashes(path), int64(c.Size), c.Root, int64(index), Leaf(entry)); err != nil {
		return fmt.Errorf("chain: inclusion proof: %w", err)
	}
	return nil
}

// CheckGrowth verifies that the tree of a checkpoint begins with an older tree. The proof is
// empty if the older tree is empty or has the same size.
func CheckGrowth(hashes [][32]byte, oldSize uint64, oldRoot [32]byte, c *Checkpoint) error {
	switch {
	case oldSize > c.Size || c.Size>>maxSizeBits != 0:
		return errors.New("chain: the tree is smaller than the one before")
	case oldSize == 0 && len(hashes) > 0:
		return errors.New("chain: the consistency proof from an empty tree must be empty")
	case oldSize == 0:
		return nil
	}
	if err := tlog.CheckTree(tlogHashes(hashes), int64(c.Size), c.Root, int64(oldSize), oldRoot); err != nil {
		return fmt.Errorf("chain: consistency proof: %w", err)
	}
	return nil
}

func tlogHashes(hashes [][32]byte) []tlog.Hash {
	return slicesx.Map(hashes, func(h [32]byte) tlog.Hash { return h })
}

const proofHeader = "c2sp.org/tlog-proof@v1\n"

var errProof = errors.New("chain: the text is not a proof in the format c2sp.org/tlog-proof@v1")

// FormatProof returns an inclusion proof and its signed checkpoint in the format of C2SP
// tlog-proof.
func FormatProof(index uint64, path [][32]byte, note []byte) string {
	return proofHeader + formatHashes("index", index, path, note)
}

// ParseProof parses the format of C2SP tlog-proof. It skips the line of extra data, and verifies
// neither the path nor the note.
func ParseProof(text string) (index uint64, path [][32]byte, note []byte, err error) {
	rest, ok := strings.CutPrefix(text, proofHeader)
	if !ok {
		return 0, nil, nil, errProof
	}
	if extra, found := strings.CutPrefix(rest, "extra "); found {
		extra, rest, _ = strings.Cut(extra, "\n")
		if _, err := base64.StdEncoding.DecodeString(extra); err != nil {
			return 0, nil, nil, errProof
		}
	}
	if index, path, note, ok = parseHashes("index", rest); !ok {
		return 0, nil, nil, errProof
	}
	return index, path, note, nil
}

// formatHashes returns the layout that tlog-proof and tlog-witness share: a line with a label and
// a number, one line for each hash, an empty line and a signed note.
func formatHashes(label string, number uint64, hashes [][32]byte, note []byte) string {
	b := []byte(label + " " + strconv.FormatUint(number, 10) + "\n")
	for _, h := range hashes {
		b = append(base64.StdEncoding.AppendEncode(b, h[:]), '\n')
	}
	return string(append(append(b, '\n'), note...))
}

// parseHashes parses the result of formatHashes.
func parseHashes(label, text string) (number uint64, hashes [][32]byte, note []byte, ok bool) {
	head, signed, _ := strings.Cut(text, "\n\n")
	lines := strings.SplitN(head, "\n", maxProofLines+1) // further lines make the last hash invalid
	digits, labeled := strings.CutPrefix(lines[0], label+" ")
	if number, ok = parseSize(digits); !ok || !labeled || signed == "" {
		return 0, nil, nil, false
	}
	for _, line := range lines[1:] {
		h, ok := parseHash(line)
		if !ok {
			return 0, nil, nil, false
		}
		hashes = append(hashes, h)
	}
	return number, hashes, []byte(signed), true
}

// parseSize parses a decimal number without leading zeros.
func parseSize(text string) (uint64, bool) {
	n, err := strconv.ParseUint(text, 10, maxSizeBits)
	return n, err == nil && strconv.FormatUint(n, 10) == text
}

// parseHash parses a hash in canonical base64.
func parseHash(text string) (h [32]byte, ok bool) {
	b, err := base64.StdEncoding.DecodeString(text)
	if err != nil || len(b) != len(h) || base64.StdEncoding.EncodeToString(b) != text {
		return h, false
	}
	return [32]byte(b), true
}
