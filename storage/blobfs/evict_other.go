//go:build !linux

package blobfs

// evict does nothing on other systems.
func evict(string) {}
