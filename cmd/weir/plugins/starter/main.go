// This plugin of Weir refuses invoices with a negative total.
package main

import (
	"encoding/json"
	"os"
	"strconv"
)

func main() {
	var in struct {
		Items []struct{ Data map[string]json.RawMessage }
	}
	if err := json.NewDecoder(os.Stdin).Decode(&in); err != nil {
		panic(err)
	}
	refuse := []any{}
	for i, item := range in.Items {
		text, present := item.Data["total"]
		if !present {
			continue
		}
		if total, err := strconv.ParseFloat(string(text), 64); err != nil || total < 0 {
			refuse = append(refuse, map[string]any{"index": i, "pointer": "/data/total", "reason": "the total must be a number that is not negative"})
		}
	}
	if err := json.NewEncoder(os.Stdout).Encode(map[string]any{"refuse": refuse}); err != nil {
		panic(err)
	}
}
