package rowfile

import (
	"regexp"
	"strconv"
	"strings"

	"github.com/weir-store/weir/core/fault"
)

// The messages of datafile and importplan name the flags of weir import. A caller of the node has other ways to set the options.
var (
	// columnAdvice replaces the advice that ends a message. It can contain the name of a column, without double quotes.
	columnAdvice = []struct {
		pattern *regexp.Regexp
		text    string
	}{
		{regexp.MustCompile(`^use --column '#\d+=PATH' or '#\d+=:skip', or --header-line`), "give it a path or skip it, or set the header line"},
		{regexp.MustCompile(`^use --column '#\d+=PATH'`), "give it another path"},
		{regexp.MustCompile(`(?s)^use --column '.*=:json'$`), "set its kind to json"},
		{regexp.MustCompile(`(?s)^use --column '.*=:date-dmy' or .*=:date-mdy'$`), "set its kind to date, with the day or the month first"},
		{regexp.MustCompile(`(?s)^use --column '.*=:date-dmy'$`), "set its kind to date, day first"},
		{regexp.MustCompile(`(?s)^use --column '.*=:date-mdy'$`), "set its kind to date, month first"},
		{regexp.MustCompile(`(?s)^choose one with --column '.*'$`), "set its kind to text or number"},
		{regexp.MustCompile(`(?s)^name another column with --column '.*'$`), "give another column that path"},
		{regexp.MustCompile(`(?s)^use --column '.*'$`), "give it that path"},
		{regexp.MustCompile(`(?s)^use --reference '.*'$`), "choose that key for the column"},
	}
	// quotedOrAdvice matches a quoted text of the file, which must stay as it is, or the beginning of such advice.
	quotedOrAdvice = regexp.MustCompile(`"(?:[^"\\]|\\.)*"|` +
		`(?:use|choose one with|name another column with) --(?:column|reference) '`)

	phrases = strings.NewReplacer(
		"--column, --decimal and --separator apply", "columns, a decimal mark and a separator apply",
		"use --column to set another", "if that is wrong, set another",
		"or use --column to make it a text", "or make the column a text",
		"or use --column", "or set the kind",
		"another path with --column", "another path",
		"give --column one of", "use one of",
		"--column", "the column option",
		"use --decimal , or --decimal . to name the decimal separator", "set the decimal mark",
		"use --decimal , or --decimal .", "set the decimal mark",
		"use --decimal ,", "set the decimal mark to a comma",
		"--decimal", "the decimal mark",
		"use --encoding utf-16le", "set the encoding to utf-16le",
		"use --encoding", "set the encoding",
		"name it with --encoding", "set the encoding",
		"name its encoding with --encoding", "set its encoding",
		"name the encoding with --encoding", "set the encoding",
		"name another encoding with --encoding", "set another encoding",
		"--encoding", "the encoding",
		"name the line of the header with --header-line", "set the header line",
		"confirm this one with --header-line", "set the header line to",
		"use --separator, or --header-line", "set the separator, or the header line to",
		"use --header-line ", "set the header line to ",
		"use --header-line", "set the header line",
		"--header-line", "the header line",
		"--separator", "the separator",
		"use --no-verify to import it as it is", "import it with weir import, which can skip the check",
		"name it with --org", "name it in the call",
		"--key", "the key",
		"use weir import --by-id", "import by ID with weir import",
		"use --match-columns", "turn on the matching of columns",
		"give --sheet one of", "choose one of",
		"use --sheet", "choose it",
		"--sheet", "the choice of a sheet",
		"use --time-zone", "set the time zone",
		"--time-zone", "the time zone",
	)
)

// withoutFlags returns a message in which the options have plain names.
func withoutFlags(message string) string {
	var b strings.Builder
	for strings.Contains(message, "--") {
		at := quotedOrAdvice.FindStringIndex(message)
		if at == nil {
			break
		}
		b.WriteString(phrases.Replace(message[:at[0]]))
		text, length := message[at[0]:at[1]], at[1]-at[0]
		for _, advice := range columnAdvice {
			if found := advice.pattern.FindString(message[at[0]:]); found != "" {
				text, length = advice.text, len(found)
				break
			}
		}
		b.WriteString(text)
		message = message[at[0]+length:]
	}
	return b.String() + phrases.Replace(message)
}

// unnamedColumn matches the advice for a column that needs a path before the file can be read.
var unnamedColumn = regexp.MustCompile(`use --column '#(\d+)=PATH'[^"]*$`)

// invalidFile returns the fault for an error of datafile, which begins with a line, an option, or a verb about the file.
func invalidFile(message string) *fault.Fault {
	detail := withoutFlags(message)
	if strings.HasPrefix(detail, "is ") || strings.HasPrefix(detail, "has ") {
		detail = "the file " + detail
	}
	f := fault.New(fault.ValidationFailed, "%s", detail)
	if found := unnamedColumn.FindStringSubmatch(message); found != nil {
		position, _ := strconv.ParseInt(found[1], 10, 64) // it has only digits
		return f.With("column", position)
	}
	return f
}
