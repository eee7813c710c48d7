// Package webapps tests the adapters for web frameworks, and the TypeScript client, in real applications against real nodes. It
// contains only tests.
package webapps
