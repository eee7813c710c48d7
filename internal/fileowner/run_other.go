//go:build !linux

package fileowner

// Run calls fn. Only Linux has file system IDs.
func (User) Run(fn func() error) error { return fn() }

func (User) runOnThread(fn func() error) error { return fn() }
