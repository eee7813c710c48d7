//go:build e2e

package size

const isFull = true
