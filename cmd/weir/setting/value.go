package setting

import (
	"math"
	"net"
	"net/mail"
	"net/netip"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode"

	"github.com/weir-store/weir/cluster/trust"
	"github.com/weir-store/weir/cmd/weir/failure"
	"github.com/weir-store/weir/core/urn"
)

// parser converts the text of a setting to its value.
type parser[T any] = func(text string) (T, *failure.UsageError)

// field returns the setter that parses a text into a field.
func field[T any](parse parser[T], at func(*Server) *T) func(*Server, string) *failure.UsageError {
	return func(s *Server, text string) *failure.UsageError {
		value, u := parse(text)
		if u == nil {
			*at(s) = value
		}
		return u
	}
}

// list parses values that are separated by commas.
func list[T any](parse parser[T]) parser[[]T] {
	return func(text string) (all []T, _ *failure.UsageError) {
		for one := range strings.SplitSeq(text, ",") {
			value, u := parse(strings.TrimSpace(one))
			if u != nil {
				return nil, u
			}
			all = append(all, value)
		}
		return all, nil
	}
}

// secret accepts any text; it is validated where it is used.
func secret(text string) (string, *failure.UsageError) { return text, nil }

func text(text string) (string, *failure.UsageError) {
	if strings.ContainsFunc(text, unicode.IsControl) {
		return "", wrong("contains a control character", "write it on one line, without tabs")
	}
	return text, nil
}

func host(text string) (string, *failure.UsageError) {
	if _, err := netip.ParseAddr(text); err != nil && (text == "" || strings.ContainsFunc(text, invalidInHost)) {
		return "", wrong("is not a host name or IP address", "write a host without a port, such as 10.0.0.1")
	}
	return text, nil
}

func invalidInHost(r rune) bool {
	return r != '.' && r != '-' && r != '_' && !unicode.IsLetter(r) && !unicode.IsDigit(r)
}

func site(text string) (string, *failure.UsageError) {
	u, err := url.Parse(text)
	if err != nil || u.Scheme != "https" && u.Scheme != "http" || u.Host == "" || u.User != nil || u.RawQuery != "" || u.Fragment != "" {
		return "", wrong("is not the URL of a site", "write it as https://app.example.org")
	}
	return text, nil
}

func mailbox(text string) (string, *failure.UsageError) {
	if !isMailbox(text) {
		return "", wrong("is not an e-mail address", "write it as weir@example.org, or as Weir <weir@example.org>")
	}
	return text, nil
}

func isMailbox(text string) bool {
	_, err := mail.ParseAddress(text)
	return err == nil
}

func toggle(text string) (bool, *failure.UsageError) {
	on, err := strconv.ParseBool(text)
	if err != nil {
		return false, wrong("is neither true nor false", "write true or false")
	}
	return on, nil
}

func choice(legal ...string) parser[string] {
	return func(text string) (string, *failure.UsageError) {
		if !slices.Contains(legal, text) {
			return "", wrong("is not a valid value", "use "+strings.Join(legal, ", "))
		}
		return text, nil
	}
}

func address(text string) (string, *failure.UsageError) {
	host, port, err := net.SplitHostPort(text)
	if err != nil {
		return "", wrong("is not an address", "write host:port, such as 127.0.0.1:8420")
	}
	if _, err := strconv.ParseUint(port, 10, 16); err != nil {
		return "", wrong("has no port from 0 to 65535", "write host:port, such as 127.0.0.1:8420")
	}
	if strings.ContainsAny(host, " /") {
		return "", wrong("has an invalid host", "write host:port, such as 127.0.0.1:8420")
	}
	return text, nil
}

func fraction(text string) (float64, *failure.UsageError) {
	f, err := strconv.ParseFloat(text, 64)
	if err != nil || !(f >= 0 && f <= 0.9) {
		return 0, wrong("is not a fraction from 0 to 0.9", "write a number such as 0.1 for 10%")
	}
	return f, nil
}

func duration(text string) (time.Duration, *failure.UsageError) {
	d, err := time.ParseDuration(text)
	if err != nil || d <= 0 {
		return 0, wrong("is not a positive duration", "write a number with a unit, such as 500ms or 2s")
	}
	return d, nil
}

// grace parses the time for which a stolen refresh token can be used without notice.
func grace(text string) (time.Duration, *failure.UsageError) {
	d, err := time.ParseDuration(text)
	if err != nil || d < 0 || d > 5*time.Minute {
		return 0, wrong("is not a duration of at most 5m", "write a number with a unit, such as 30s, or 0 for none")
	}
	return d, nil
}

// slack parses a timer slack. A larger one would be noticeable beside Raft's shortest timeout.
func slack(text string) (time.Duration, *failure.UsageError) {
	if strings.EqualFold(text, "off") {
		return 0, nil
	}
	d, err := time.ParseDuration(text)
	if err != nil || d < 0 || d > 2*time.Millisecond {
		return 0, wrong("is not a duration of at most 2ms", "write a number with a unit, such as 1ms, or 0 for the value of the system")
	}
	return d, nil
}

func delay(text string) (time.Duration, *failure.UsageError) {
	d, err := time.ParseDuration(text)
	if err != nil || d < 0 {
		return 0, wrong("is not a duration", "write a number with a unit, such as 5s, or 0 for none")
	}
	return d, nil
}

func peer(text string) (string, *failure.UsageError) {
	if _, u := address(text); u != nil {
		return "", wrong("contains an invalid address", "write host:port,host:port, such as 10.0.0.1:8422,10.0.0.2:8422")
	}
	return text, nil
}

// maxVoters limits bootstrap-expect: more voters slow down writes without making the cluster safer.
const maxVoters = 9

func expect(text string) (int, *failure.UsageError) {
	n, err := strconv.Atoi(text)
	if err != nil || n < 0 || n > maxVoters {
		return 0, wrong("is not a number from 0 to "+strconv.Itoa(maxVoters), "use the number of nodes that form the cluster, such as 3 or 5")
	}
	return n, nil
}

// maxStreams limits the setting max-streams. Each stream is a connection.
const maxStreams = 100_000

func streamCount(text string) (int, *failure.UsageError) {
	n, err := strconv.Atoi(text)
	if err != nil || n < 1 || n > maxStreams {
		return 0, wrong("is not a number from 1 to "+strconv.Itoa(maxStreams), "write only digits, such as 5000")
	}

	return n, nil
}

func nodeID(text string) (string, *failure.UsageError) {
	if trust.CheckNode(text) != nil {
		return "", wrong("is not a valid node name", "use 1 to 63 of A-Z a-z 0-9 . _ -, with a letter or digit at both ends")
	}
	return text, nil
}

func token(text string) (string, *failure.UsageError) {
	text = strings.TrimSpace(text)
	if _, f := urn.ParseToken(text); f != nil {
		return "", wrong("is not a token of Weir", "write weir_<32 hex digits of a UUID>_<43 or more of A-Z a-z 0-9 _ ->, or omit it to have one generated")
	}
	return text, nil
}

func hostKey(s *Server, text string) *failure.UsageError {
	text, u := token(text)
	if u != nil {
		return u
	}
	t, _ := urn.ParseToken(text) // token has checked it
	if root, f := urn.ParseToken(s.RootKey); f == nil && root.KeyID == t.KeyID {
		return wrong("has the key id of WEIR_ROOT_KEY", "generate another token")
	}
	s.HostKey = text
	return nil
}

// wrong returns an error without a key, which the caller adds. The text must not contain the value,
// which may be a secret.
func wrong(problem, fix string) *failure.UsageError {
	return &failure.UsageError{Problem: problem, Fix: fix}
}

// units are the suffixes of sizes, the longest first.
var units = []struct {
	name  string
	bytes int64
}{{"GiB", 1 << 30}, {"MiB", 1 << 20}, {"KiB", 1 << 10}, {"B", 1}, {"", 1}}

func size(text string) (int64, *failure.UsageError) {
	for _, u := range units {
		number, ok := strings.CutSuffix(text, u.name)
		if !ok {
			continue
		}
		n, err := strconv.ParseInt(number, 10, 64)
		if err != nil || n < 0 || n > math.MaxInt64/u.bytes {
			break
		}
		return n * u.bytes, nil
	}
	return 0, wrong("is not a size", "write a number of bytes, or a number with KiB, MiB or GiB, such as 256MiB")
}

// minCallMemory is the least budget with which large calls of several tenants can run side by side.
const minCallMemory = 16 << 20

func callMemory(text string) (int64, *failure.UsageError) {
	n, u := size(text)
	if u == nil && n != 0 && n < minCallMemory {
		return 0, wrong("is less than 16MiB", "write a larger size with its unit, such as 256MiB")
	}

	return n, u
}

func interval(text string) (time.Duration, *failure.UsageError) {
	d, err := time.ParseDuration(text)
	if err != nil || d < 0 || d > 0 && d < time.Second {
		return 0, wrong("is not an interval of at least 1s", "write a duration such as 10m or 24h, or 0 for never")
	}
	return d, nil
}

func count(text string) (int64, *failure.UsageError) {
	n, err := strconv.ParseInt(text, 10, 64)
	if err != nil || n < 64 {
		return 0, wrong("is not a number of at least 64", "write the number of entries to keep")
	}
	return n, nil
}
