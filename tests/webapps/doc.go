// Package webapps tests the adapters for web frameworks, and the generated clients, in real applications against real
// nodes. It contains only tests.
package webapps
