// Package docs carries the pages that people read into the programs, so that
// each version has its own.
package docs

import "embed"

// Files contains the index and all pages that it lists, except the decisions.
//
//go:embed README.md architecture.md compatibility.md performance.md upgrading.md start tasks operating reference internals
var Files embed.FS

// Upgrading is the page that lists the effects of each feature level.
//
//go:embed upgrading.md
var Upgrading string
