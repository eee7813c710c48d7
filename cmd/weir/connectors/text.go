package connectors

import (
	"fmt"
	"io"
	"strconv"

	"github.com/spf13/cobra"

	"github.com/weir-store/weir/cmd/weir/output"
	"github.com/weir-store/weir/core/connector"
)

// show prints the text in the default format, and otherwise the value in the selected format.
func show(c *cobra.Command, format output.Format, v any, text string) error {
	if format == output.Table {
		_, err := io.WriteString(c.OutOrStdout(), text)
		return err
	}
	return output.Print(c.OutOrStdout(), format, v)
}

// Table aligns rows, except for those that are only a label. It cleans all cells, since they can contain text of a partner or a publisher.
func Table(rows [][]string) string {
	var kept [][]string
	for _, row := range rows {
		if len(row) == 2 && row[1] == "" {
			continue
		}
		for i := range row {
			row[i] = output.Clean(row[i])
		}
		kept = append(kept, row)
	}
	return output.Columns(kept)
}

func count(n uint64, one, many string) string {
	if n == 1 {
		return "1 " + one
	}
	return fmt.Sprintf("%d %s", n, many)
}

func span(first, last uint64) string {
	if first == last {
		return strconv.FormatUint(first, 10)
	}
	return fmt.Sprintf("%d-%d", first, last)
}

func sideName(side string) string {
	if side == connector.Local {
		return "this side"
	}
	return "the partner"
}
