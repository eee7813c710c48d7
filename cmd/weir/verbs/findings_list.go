package verbs

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/weir-store/weir/core/op"
)

// warnOfListed prints the findings in the items of a list, for which a table has no column.
func warnOfListed(c *cobra.Command, items []json.RawMessage) {
	for _, raw := range items {
		var item struct {
			examined
			ID   string `json:"id"`
			Name string `json:"name"`
			Type string `json:"type"`
		}

		if !bytes.Contains(raw, []byte(`"findings"`)) || json.Unmarshal(raw, &item) != nil {
			continue
		}

		for _, x := range item.Findings {
			if x.Pointer != nil {
				name := cmp.Or(item.Name, item.Type, item.ID)
				printWarning(c, fmt.Sprintf("%s: %s (%s)", name, x.Warning(), x.Code))
			}
		}
	}
}

// warnOfListedIn is warnOfListed for the answer of a query.
func warnOfListedIn(c *cobra.Command, reply *op.Reply) {
	var p page
	if bytes.Contains(reply.Output, []byte(`"findings"`)) && json.Unmarshal(reply.Output, &p) == nil {
		warnOfListed(c, p.Items)
	}
}
