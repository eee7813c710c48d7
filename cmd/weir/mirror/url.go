package mirror

import (
	"cmp"
	"errors"
	"io/fs"
	"net/url"
	"strings"

	"github.com/jackc/pgx/v5"

	"github.com/weir-store/weir/cmd/weir/failure"
)

const urlFix = "write it as postgres://USER@HOST:PORT/DATABASE"

// parseURL returns the settings of the connection, and reports whether the URL contains a password. Its errors quote no
// part of the URL: in a malformed one, pgx cannot tell the password from the rest.
func parseURL(text string) (_ *pgx.ConnConfig, hasPassword bool, _ error) {
	text = strings.TrimSpace(text)
	scheme, rest, _ := strings.Cut(text, "://")
	if scheme != "postgres" && scheme != "postgresql" {
		return nil, false, &failure.UsageError{Key: "--to", Problem: "is not a URL of PostgreSQL", Fix: urlFix}
	}

	// A part of such a password would become the host or the database, which errors name.
	user := rest[:max(strings.LastIndexByte(rest, '@'), 0)]
	if strings.ContainsAny(user, "@/?#") {
		return nil, false, &failure.UsageError{
			Key: "--to", Problem: "has one of the characters @ / ? # before its last @",
			Fix: "put the password into PGPASSWORD, or write them as %40 %2F %3F %23",
		}
	}

	config, err := pgx.ParseConfig(text)
	if file, ok := errors.AsType[*fs.PathError](err); ok {
		problem := "names a certificate, key or service file that can't be read: " + file.Err.Error()
		return nil, false, &failure.UsageError{Key: "--to", Problem: problem, Fix: "check its path"}
	}

	if err != nil {
		return nil, false, &failure.UsageError{
			Key: "--to", Problem: "is malformed, or has an invalid port or parameter",
			Fix: urlFix + ", put the password into PGPASSWORD, and check the other PG variables",
		}
	}

	// The plan of a prepared statement can date from the time when its table was empty.
	config.DefaultQueryExecMode = pgx.QueryExecModeDescribeExec
	config.RuntimeParams["client_encoding"] = "UTF8"
	config.RuntimeParams["application_name"] = cmp.Or(config.RuntimeParams["application_name"], "weir mirror")

	_, query, _ := strings.Cut(rest, "?")
	parameters, _ := url.ParseQuery(query) // it returns the valid ones

	return config, strings.Contains(user, ":") || parameters.Has("password"), nil
}
