package plain

const (
	enabled  = 1 //nolint:errcheck,unused // both linters run, unlike gosec
	disabled = 2 //nolint:gosec // want nolint
	mixed    = 3 //nolint:unused,gosec // want nolint
)
