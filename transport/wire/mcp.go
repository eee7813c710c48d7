package wire

// MCPPath is the endpoint of the Model Context Protocol.
const MCPPath = "/mcp"

// The headers that repeat parts of an MCP message, in canonical form.
const (
	HeaderMCPVersion = "Mcp-Protocol-Version"
	HeaderMCPMethod  = "Mcp-Method"
	HeaderMCPName    = "Mcp-Name"
)

// MCPAccept is the value of Accept that the protocol requires.
const MCPAccept = JSONType + ", text/event-stream"
