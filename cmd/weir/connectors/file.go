package connectors

import (
	"cmp"
	"encoding/json"
	"os"
	"strings"

	"github.com/spf13/cobra"

	"github.com/weir-store/weir/cmd/weir/failure"
	"github.com/weir-store/weir/cmd/weir/verbs"
	"github.com/weir-store/weir/core/connector/wire"
	"github.com/weir-store/weir/internal/textfile"
)

// readText returns the text of a file, or of the standard input. Errors omit the name, which may be the pasted content.
func readText(c *cobra.Command, place, name string) (string, error) {
	raw, err := verbs.ReadFile(c.InOrStdin(), name)
	if err != nil {
		return "", &failure.UsageError{Key: place, Problem: "can't be read: " + strings.Replace(err.Error(), " "+name+":", ":", 1), Fix: "name a file, or - for the standard input"}
	}
	text, err := textfile.Decode(raw)
	if err != nil {
		return "", &failure.UsageError{Key: place, Problem: err.Error()}
	}
	return text, nil
}

// readKey returns a log key. The value is the key, or a file with the key or with the JSON of an identity or a connector.
func readKey(c *cobra.Command, flag, value string) (string, error) {
	if key := strings.TrimSpace(value); wire.IsLogKey(key) {
		return key, nil
	}
	const fix = "copy the whole log key from weir connector get, or from weir connector identity at the signer"
	if _, err := os.Stat(value); err != nil {
		return "", &failure.UsageError{Key: flag, Problem: "is neither a verifier key nor a file", Fix: fix}
	}
	text, err := readText(c, flag, value)
	if err != nil {
		return "", err
	}
	var reply struct {
		LogKey  string `json:"log_key"`
		Partner struct {
			LogKey string `json:"log_key"`
		} `json:"partner"`
	}
	if json.Unmarshal([]byte(text), &reply) == nil {
		text = cmp.Or(reply.LogKey, reply.Partner.LogKey)
	}
	if text = strings.TrimSpace(text); !wire.IsLogKey(text) {
		return "", &failure.UsageError{Key: flag, Problem: "is a file without a verifier key", Fix: fix}
	}
	return text, nil
}
