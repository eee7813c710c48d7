// Package docs carries the pages that people read into the programs, so that
// each version has its own.
package docs

import "embed"

// Files contains the index and all pages that it lists, except the decisions.
//
//go:embed README.md architecture.md compatibility.md performance.md start tasks operating reference internals
var Files embed.FS

// Compatibility is the page that lists what each feature level changes.
//
//go:embed compatibility.md
var Compatibility string
