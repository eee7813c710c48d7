package seal

import "io"

const linkKeyBinding = "weir/link-key"

// LinkKey returns the key of file links while this epoch is the current one: the key that CarryLinkKey has wrapped, or else
// one that is derived from the epoch key. Neither reveals an epoch key.
func (e *EpochKey) LinkKey(carried string) []byte {
	if key, ok := decrypt(gcm(e.wrapping[:]), linkKeyBinding, carried); ok {
		return key
	}
	return e.links[:]
}

// CarryLinkKey wraps the link key of an earlier epoch, so that its links stay valid in this one.
func (e *EpochKey) CarryLinkKey(random io.Reader, linkKey []byte) string {
	return encrypt(random, gcm(e.wrapping[:]), linkKeyBinding, linkKey)
}
