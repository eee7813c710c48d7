package plugin

import (
	"encoding/base64"
	"math/rand/v2"
	"net/url"
	"strings"
	"testing"
)

func wide(text, format string) (encoded string) {
	for _, c := range []byte(text) {
		encoded += strings.Replace(format, "c", string(rune(c)), 1)
	}
	return encoded
}

func TestRedact(t *testing.T) {
	t.Parallel()
	long, token := strings.Repeat("a", 64<<10)+"b", `123:Ab/c+d "e"`
	for name, c := range map[string]struct {
		secrets    []string
		text, want string
	}{
		"a letter of the replacement": {[]string{"d", "h"}, "<d>", "<[hidden]>"},
		"overlapping secrets":         {[]string{"token-one", "one-two"}, "<token-one-two>", "<[hidden]>"},
		"twice":                       {[]string{"s3cret"}, "s3cret, s3cret", "[hidden], [hidden]"},
		"almost, many times":          {[]string{long}, strings.Repeat("a", maxResponse), strings.Repeat("a", maxResponse)},
		"path":                        {[]string{token}, "/bot" + url.PathEscape(token) + "/x%20", "/bot[hidden]/x%20"},
		"query":                       {[]string{token}, "k=" + url.QueryEscape(token) + "&", "k=[hidden]&"},
		"other escapes of a URL":      {[]string{token}, "<123%3aAb/c%2bd%20%22e%22>", "<[hidden]>"},
		"URL in a URL":                {[]string{token}, "<" + url.QueryEscape(url.QueryEscape(token)) + ">", "<[hidden]>"},
		"JSON of PHP":                 {[]string{token}, `"123:Ab\/c+d \"e\""`, `"[hidden]"`},
		"JSON of .NET":                {[]string{token}, `"123:Ab/c\u002Bd \u0022e\u0022"`, `"[hidden]"`},
		"JSON in ASCII":               {[]string{"k\u00e4y\U0001F511"}, `"k\u00e4y\ud83d\udd11"`, `"[hidden]"`},
		"HTML":                        {[]string{token}, "<p>123:Ab&#x2F;c&#43;d &quot;e&quot;</p>", "<p>[hidden]</p>"},
		"UTF-16LE":                    {[]string{token}, wide("<"+token+">", "c\x00"), wide("<[hidden]>", "c\x00")},
		"UTF-16BE":                    {[]string{token}, wide("<"+token, "\x00c"), wide("<[hidden]", "\x00c")},
		"URL in UTF-16":               {[]string{"a/b:c"}, wide("/a%2Fb:c/", "c\x00"), wide("/[hidden]/", "c\x00")},
		"form in base64":              {[]string{"a/bcde/"}, base64.StdEncoding.EncodeToString([]byte("kk=a%2Fbcde%2F&")), "a2s9[hidden]Ym"},
		"base64 in a URL":             {[]string{"ab>ab?"}, "k=YWI%2BYWI%2F&", "k=[hidden]&"},
	} {
		sent := sentSecrets{}
		for _, s := range c.secrets {
			sent[s] = formsOf(s)
		}
		if got := sent.redact(c.text); got != c.want {
			t.Errorf("%s: got %.80q, want %.80q", name, got, c.want)
		}
	}
}

func TestRedactFindsASecretInTheNameOfAHeader(t *testing.T) {
	t.Parallel()
	if got := (sentSecrets{"aBc1": formsOf("aBc1")}).redactName("X-Abc1"); got != "x-[hidden]" {
		t.Errorf("got %s", got)
	}
}

func TestRedactKeepsOtherBytes(t *testing.T) {
	t.Parallel()
	const secret = "123456:secret-token"
	random, sent := rand.NewChaCha8([32]byte{1}), sentSecrets{secret: formsOf(secret)}
	for range 50 {
		noise := make([]byte, 4096)
		_, _ = random.Read(noise) // it cannot fail
		if got := sent.redact(string(noise) + secret + string(noise)); got != string(noise)+replacement+string(noise) {
			t.Fatalf("got %q", got)
		}
	}
}
