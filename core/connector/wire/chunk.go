package wire

// The bytes in a chunk. Only the last one of a file can be smaller than MinChunk.
const (
	MinChunk = 256 << 10
	MaxChunk = 720 << 10
)

// ChunkRequest delivers the next bytes of a file whose item has got the code bytes-missing. Without data, it only asks
// for the offset.
type ChunkRequest struct {
	ObjectID string `json:"object_id"`
	SHA256   string `json:"sha256"`
	Offset   int64  `json:"offset"`
	Data     []byte `json:"data,omitempty"`
}

// ChunkAnswer has the number of bytes that the receiver has stored.
type ChunkAnswer struct {
	Offset int64 `json:"offset"`
	// Closed reports that the receiver does not take these bytes now. The sender repeats the item.
	Closed bool `json:"closed,omitempty"`
}
