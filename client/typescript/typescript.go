// Package typescript embeds the sources of the TypeScript client, from which weir sdk typescript generates weir.ts.
package typescript

import "embed"

// Files has the folder src, with templates for the OpenAPI document. weir.ts.tmpl includes the others.
//
//go:embed src
var Files embed.FS
