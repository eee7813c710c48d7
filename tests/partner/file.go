package partner

import (
	"context"
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"unicode"
)

// FileType is the type of the items for files.
const FileType = "weir.file"

// The sizes of a chunk that is not the last one of its file.
const (
	MinChunk = 256 << 10
	MaxChunk = 720 << 10
)

// FileData is the content of the item for a file.
type FileData struct {
	ContentType string         `json:"content_type"`
	Key         string         `json:"key"`
	Metadata    map[string]any `json:"metadata"`
	SHA256      string         `json:"sha256"`
	Size        int64          `json:"size"`
}

// Describe returns the content of the item for some bytes.
func Describe(key, bytes string) FileData {
	return FileData{"application/octet-stream", key, map[string]any{}, Digest(bytes), int64(len(bytes))}
}

// File returns the item for a version of a file. data is a FileData, or any value that a test sends in its place.
func File(id, parent string, version int64, data any) Item {
	item := Object(id, FileType, version, Canonical(data))
	item.ParentID = parent

	return item
}

// ChunkRequest is the request "chunk".
type ChunkRequest struct {
	Header
	ObjectID string `json:"object_id"`
	SHA256   string `json:"sha256"`
	Offset   int64  `json:"offset"`
	Data     []byte `json:"data"`
}

// ChunkAnswer has the number of bytes that the receiver has stored.
type ChunkAnswer struct {
	Offset int64 `json:"offset"`
	Closed bool  `json:"closed,omitempty"`
}

// Chunk sends bytes of the file with an ID and a digest.
func (p *Partner) Chunk(ctx context.Context, id, digest string, offset int64, bytes string) (ChunkAnswer, error) {
	var answer ChunkAnswer
	build := func() any { return ChunkRequest{p.c.header(), id, digest, offset, []byte(bytes)} }
	err := p.call(ctx, "chunk", build, &answer)

	return answer, err
}

// SendOne delivers a batch with one item, and returns its exception, which is empty if there is none.
func (p *Partner) SendOne(ctx context.Context, item Item) (Exception, error) {
	receipt, err := p.Send(ctx, item)
	if err != nil || len(receipt.Exceptions) == 0 {
		return Exception{}, err
	}

	return receipt.Exceptions[0], nil
}

// SendFile does the three steps for a file, and returns the last exception. It does not check the bytes.
func (p *Partner) SendFile(ctx context.Context, item Item, bytes string) (Exception, error) {
	e, err := p.SendOne(ctx, item)
	if err != nil || e.Code != "bytes-missing" {
		return e, err
	}

	var d FileData
	if err := json.Unmarshal([]byte(item.Content.Data), &d); err != nil {
		return e, err
	}

	for offset, size := int64(0), int64(len(bytes)); offset < size; {
		answer, err := p.Chunk(ctx, item.ObjectID, d.SHA256, offset, bytes[offset:min(offset+MaxChunk, size)])
		if err != nil {
			return e, err
		}

		if answer.Closed || answer.Offset == offset {
			return e, fmt.Errorf("the chunk at %d got the answer %+v", offset, answer)
		}

		offset = answer.Offset
	}

	return p.SendOne(ctx, item)
}

// Transfer contains the first bytes of a file that is not applied yet.
type Transfer struct {
	ParentID, SHA256 string
	Size             int64
	Bytes            string
}

var (
	digestForm    = regexp.MustCompile(`^[0-9a-f]{64}$`)
	mediaTypeForm = regexp.MustCompile(`^[^/[:^print:]]+/[[:print:]]+$`)
)

// parseFile checks all rules for the content of a file but the normalization of its key.
func parseFile(text string) (d FileData, ok bool) {
	if len(text) > 16<<10 || json.Unmarshal([]byte(text), &d) != nil {
		return d, false
	}

	isInvalid := func(segment string) bool {
		return segment == "" || segment == "." || segment == ".." ||
			strings.Contains(segment, `\`) || strings.ContainsFunc(segment, unicode.IsControl)
	}
	isKey := len(d.Key) <= 900 && !slices.ContainsFunc(strings.Split(d.Key, "/"), isInvalid)

	return d, isKey && d.Size >= 0 && digestForm.MatchString(d.SHA256) && mediaTypeForm.MatchString(d.ContentType)
}

// storeFile applies a version of a file if its bytes are complete, and otherwise opens a transfer.
func (c *connector) storeFile(epoch int64, item Item) Exception {
	id := item.ObjectID
	if parent, holds := c.copies[item.ParentID]; !holds || parent.Type == FileType {
		return unchanged("parent-missing")
	}

	d, ok := parseFile(item.Content.Data)
	if !ok {
		return rejected("contract-violation")
	}

	t, open := c.transfers[id]
	switch held, holds := c.copies[id]; {
	case holds && Digest(held.Bytes) == d.SHA256:
		t.Bytes = held.Bytes
	case !open || t.SHA256 != d.SHA256 || t.Size != d.Size:
		c.transfers[id] = Transfer{ParentID: item.ParentID, SHA256: d.SHA256, Size: d.Size}
		return unchanged("bytes-missing")
	case int64(len(t.Bytes)) < t.Size:
		return unchanged("bytes-missing")
	}

	delete(c.transfers, id)
	if Digest(t.Bytes) != d.SHA256 {
		return rejected("digest-mismatch")
	}

	for otherID, other := range c.copies {
		if other.ParentID == item.ParentID && other.Key == d.Key {
			delete(c.copies, otherID)
		}
	}

	c.copies[id] = Copy{Item: item, Epoch: epoch, Key: d.Key, Bytes: t.Bytes}

	return Exception{}
}

func (c *connector) serveChunk(r ChunkRequest) (ChunkAnswer, error) {
	if err := c.active(); err != nil {
		return ChunkAnswer{}, err
	}

	t, open := c.transfers[r.ObjectID]
	if !open || t.SHA256 != r.SHA256 || !c.terms().Files {
		return ChunkAnswer{Closed: true}, nil
	}

	stored := int64(len(t.Bytes))
	size := int64(len(r.Data))
	if size == 0 || r.Offset != stored {
		return ChunkAnswer{Offset: stored}, nil
	}

	if rest := t.Size - stored; size > min(rest, MaxChunk) || size < min(rest, MinChunk) {
		return ChunkAnswer{}, malformed("the chunk has an invalid size")
	}

	t.Bytes += string(r.Data)
	c.transfers[r.ObjectID] = t

	return ChunkAnswer{Offset: stored + size}, nil
}

// FilesOf returns the bytes of the files of a copy, by their keys.
func (s Status) FilesOf(parent string) map[string]string {
	files := map[string]string{}
	for _, c := range s.Copies {
		if c.ParentID == parent {
			files[c.Key] = c.Bytes
		}
	}

	return files
}
