package wire

import (
	"encoding/hex"
	"slices"
	"strings"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/fault"
)

// Limits of a batch. MaxObject and MaxContent are bytes.
const (
	MaxItems   = 256
	MaxObject  = 256 << 10
	MaxContent = 512 << 10
)

// MaxPointer is the number of characters in the pointer of an exception.
const MaxPointer = 256

// FileType is the type of an item that is a version of a file.
const FileType = "weir.file"

// The kinds of items.
const (
	KindObject   = "object"
	KindWithdraw = "withdraw"
)

// The outcomes of items.
const (
	Applied     = "applied"
	Unchanged   = "unchanged"
	Withdrawn   = "withdrawn"
	Unsupported = "unsupported"
	Rejected    = "rejected"
)

// The codes of exceptions.
const (
	CodeAbsent            = "absent"
	CodeTypeNotAllowed    = "type-not-allowed"
	CodeDeniedByRule      = "denied-by-rule"
	CodeContractViolation = "contract-violation"
	CodeLoop              = "loop"
	// CodePurged confirms a purge, or rejects an object whose copy was purged. CodePurging asks for the purge again.
	CodePurged  = "purged"
	CodePurging = "purging"
	// CodeNew marks an applied object whose copy has no files yet.
	CodeNew            = "new"
	CodeParentMissing  = "parent-missing"
	CodeBytesMissing   = "bytes-missing"
	CodeDigestMismatch = "digest-mismatch"
	CodeQuotaExceeded  = "quota-exceeded"
	// CodeClearing puts off an object until the files from before its withdrawal are removed.
	CodeClearing = "clearing"
)

// Batch is the body of a batch statement.
type Batch struct {
	Epoch uint64 `json:"epoch"`
	Items []Item `json:"items"`
}

// Item is a version of an object, or its withdrawal.
type Item struct {
	Commitment string `json:"commitment,omitempty"`
	Kind       string `json:"kind"`
	Mask       Text   `json:"mask,omitempty"`
	Number     uint64 `json:"number"`
	ObjectID   string `json:"object_id"`
	ParentID   Text   `json:"parent_id,omitempty"`
	Purge      Flag   `json:"purge,omitempty"`
	Redacted   bool   `json:"redacted,omitempty"`
	Share      Text   `json:"share,omitempty"`
	Type       string `json:"type,omitempty"`
	Version    uint64 `json:"version,omitempty"`
}

// IsFile reports whether the item is a version of a file.
func (i *Item) IsFile() bool { return i.Kind == KindObject && i.Type == FileType }

// IsObjectID reports whether a text has the form of an object ID. A partner's IDs need not be UUIDs.
func IsObjectID(text string) bool {
	digits, ok := strings.CutPrefix(text, "obj_")
	return ok && isHex(digits, 32)
}

func (b *Batch) valid() bool {
	if len(b.Items) == 0 || len(b.Items) > MaxItems || !isCount(b.Epoch) || !isCount(b.First()) || !(Mark{b.Epoch, b.Last()}).Valid() {
		return false
	}
	for i, item := range b.Items {
		known := item.Kind == KindObject || item.Kind == KindWithdraw
		if item.Number != b.First()+uint64(i) || known && !IsObjectID(item.ObjectID) ||
			item.Kind == KindObject && (!isHex(item.Commitment, 64) || !isCount(item.Version) || !isText(item.Type, MaxName)) {
			return false
		}
	}
	return true
}

// First returns the number of the first item.
func (b *Batch) First() uint64 { return b.Items[0].Number }

// Last returns the number of the last item.
func (b *Batch) Last() uint64 { return b.Items[len(b.Items)-1].Number }

// Receipt is the body of a receipt statement.
type Receipt struct {
	Batch      string      `json:"batch"`
	Epoch      uint64      `json:"epoch"`
	Exceptions []Exception `json:"exceptions"`
	First      uint64      `json:"first"`
	Last       uint64      `json:"last"`
}

// Exception is the outcome of an item that was neither applied nor withdrawn, or that has a code.
type Exception struct {
	Code    string `json:"code,omitempty" doc:"the reason"`
	Number  uint64 `json:"number" doc:"the item"`
	Outcome string `json:"outcome" doc:"unchanged, unsupported or rejected; applied or withdrawn only with a code"`
	Pointer Text   `json:"pointer,omitempty" doc:"for contract-violation, the JSON Pointer of the first violation"`
}

func (r *Receipt) valid() bool {
	return len(r.Exceptions) <= MaxItems && !slices.ContainsFunc(r.Exceptions, func(e Exception) bool {
		known := slices.Contains([]string{Applied, Unchanged, Withdrawn, Unsupported, Rejected}, e.Outcome)
		return !known || e.Number < r.First || e.Number > r.Last || e.Code != "" && !isText(e.Code, 64)
	})
}

// Outcome returns the outcome of an item of the receipt's batch, and its code.
func (r *Receipt) Outcome(item *Item) (outcome, code string) {
	e := r.About(item)
	return e.Outcome, e.Code
}

// About returns the exception for an item of the receipt's batch, or one with the default outcome.
func (r *Receipt) About(item *Item) Exception {
	if i := slices.IndexFunc(r.Exceptions, func(e Exception) bool { return e.Number == item.Number }); i >= 0 {
		return r.Exceptions[i]
	}

	if item.Kind == KindWithdraw {
		return Exception{Number: item.Number, Outcome: Withdrawn}
	}

	return Exception{Number: item.Number, Outcome: Applied}
}

// DataRequest delivers a batch.
type DataRequest struct {
	Growth    Growth    `json:"growth"`
	Seen      uint64    `json:"seen"`
	Statement Statement `json:"statement"`
	Contents  []Content `json:"contents"`
}

// Content is the data of one item.
type Content struct {
	Number uint64 `json:"number"`
	Salt   string `json:"salt,omitempty"`
	Data   string `json:"data,omitempty"`
	Absent bool   `json:"absent,omitempty"`
}

// Open returns the salt if the content matches the commitment of its item.
func (c *Content) Open(item *Item) (salt [32]byte, f *fault.Fault) {
	if b, err := hex.DecodeString(c.Salt); err == nil && len(b) == len(salt) {
		if sum := canon.Commit([32]byte(b), []byte(c.Data)); hex.EncodeToString(sum[:]) == item.Commitment {
			return [32]byte(b), nil
		}
	}
	return salt, Invalid(StepContents, "a content does not match the commitment of its item").With("number", item.Number)
}

// DataAnswer contains the receipt.
type DataAnswer struct {
	Growth      Growth    `json:"growth"`
	Statement   Statement `json:"statement"`
	Cosignature string    `json:"cosignature,omitempty"`
}
