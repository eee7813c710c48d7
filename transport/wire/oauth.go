package wire

// The routes of OAuth that belong to no operation.
const (
	AuthorizePath        = "/oauth/authorize"
	ServerMetadataPath   = "/.well-known/oauth-authorization-server"
	ResourceMetadataPath = "/.well-known/oauth-protected-resource"
)
