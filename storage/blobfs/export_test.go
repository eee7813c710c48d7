package blobfs

// The limits of WritePart.
const (
	FirstBuffer    = firstBuffer
	ChunksInFlight = chunksInFlight
)
