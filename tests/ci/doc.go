// Package ci tests the scripts in .ci, and the workflow that calls them.
package ci
