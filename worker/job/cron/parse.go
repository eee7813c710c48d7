// Package cron computes the occurrences of cron expressions in time zones. It implements the node
// service of core/calendar.
package cron

import (
	"cmp"
	"fmt"
	"regexp"
	"strings"
	"sync"
	"time"

	gocron "github.com/netresearch/go-cron"

	"github.com/weir-store/weir/core/calendar"
	"github.com/weir-store/weir/core/fault"
)

// Calendar loads time zones and parses cron expressions. It is safe for concurrent use.
type Calendar struct {
	parser gocron.Parser
	// zones caches each *time.Location by its name.
	zones sync.Map
}

// New returns a Calendar.
func New() *Calendar {
	const options = gocron.Minute | gocron.Hour | gocron.Dom | gocron.Month | gocron.Dow | gocron.DowOrDom
	// February 29 can be eight years away.
	return &Calendar{parser: gocron.MustNewParser(options).WithMaxSearchYears(8)}
}

// zoneName excludes paths, and files such as localtime and right/UTC that only some hosts have.
var zoneName = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`^[A-Z][\w+-]{0,31}(/[A-Z][\w+-]{0,31}){0,2}$`)
})

// Zone returns the time zone with an IANA name. The empty name is UTC. It rejects Local, which
// differs between nodes.
func (c *Calendar) Zone(name string) (*time.Location, error) {
	if name == "" {
		return time.UTC, nil
	}
	if zone, ok := c.zones.Load(name); ok {
		return zone.(*time.Location), nil
	}
	if zoneName().MatchString(name) && name != "Local" {
		if zone, err := time.LoadLocation(name); err == nil {
			c.zones.Store(name, zone)
			return zone, nil
		}
	}
	return nil, fault.Invalid("/timezone", "is not a known time zone; use a case-sensitive IANA name such as Europe/Berlin or UTC")
}

// Parse returns the occurrences of a cron expression in the named zone. An expression such as
// "0 0 30 2 *" is valid and has no occurrence.
func (c *Calendar) Parse(expression, zone string) (calendar.Times, error) {
	values, err := split(expression)
	if err != nil {
		return nil, err
	}
	fixed := !strings.ContainsAny(values[0]+values[1], "*?")
	for i, value := range values {
		values[i] = cmp.Or(wholeSteps[i][value], value)
	}
	wall, err := c.parser.Parse(strings.Join(values, " "))
	if err != nil {
		return nil, c.explain(values)
	}
	location, err := c.Zone(zone)
	if err != nil {
		return nil, err
	}
	return &times{wall: wall, zone: location, fixed: fixed}, nil
}

var descriptors = map[string]string{
	"@hourly": "0 * * * *", "@daily": "0 0 * * *", "@midnight": "0 0 * * *", "@weekly": "0 0 * * 0",
	"@monthly": "0 0 1 * *", "@yearly": "0 0 1 1 *", "@annually": "0 0 1 1 *",
}

// wholeSteps replaces the steps that are as long as their field, which the library rejects.
var wholeSteps = [len(fields)]map[string]string{0: {"*/60": "0"}, 1: {"*/24": "0"}, 3: {"*/12": "1"}}

var fields = [...]struct{ name, values string }{
	{"minute", "0-59"}, {"hour", "0-23"}, {"day of month", "1-31"}, {"month", "1-12 or JAN-DEC"}, {"weekday", "0-7 or SUN-SAT"},
}

var (
	// item is one element of a list. The library also accepts "*-5", "+5" and empty elements.
	item = regexp.MustCompile(`^([*?]|\w+(-\w+)?)(/\d+)?$`)
	// extension matches the syntax of Quartz and Jenkins.
	extension = regexp.MustCompile(`#|^(\d*[lw]|lw|h)\b`)
)

// split returns the five fields of an expression, in lower case.
func split(expression string) ([]string, error) {
	text := strings.ToLower(strings.TrimSpace(expression))
	switch {
	case strings.HasPrefix(text, "tz="), strings.HasPrefix(text, "cron_tz="):
		return nil, fault.Invalid("/cron", "must not contain a time zone; set timezone instead")
	case strings.HasPrefix(text, "@every"):
		return nil, fault.Invalid("/cron", "does not support @every; set interval_seconds instead")
	case strings.HasPrefix(text, "@"):
		if text = descriptors[text]; text == "" {
			return nil, fault.Invalid("/cron", "has an unknown descriptor; use @hourly, @daily, @weekly, @monthly or @yearly")
		}
	}
	values := strings.Fields(text)
	if len(values) != len(fields) {
		return nil, fault.Invalid("/cron", fmt.Sprintf("must have 5 fields (minute, hour, day of month, month, weekday), but has %d; for seconds, set interval_seconds instead", len(values)))
	}
	for i, value := range values {
		for element := range strings.SplitSeq(value, ",") {
			if extension.MatchString(element) {
				return nil, fault.Invalid("/cron", "does not support L, W, # and H; use numbers, names, lists, ranges and steps")
			}
			if !item.MatchString(element) {
				return nil, invalidField(i)
			}
		}
	}
	return values, nil
}

// explain names the field that the library rejects. The errors of the library quote the input
// and name no field.
func (c *Calendar) explain(values []string) error {
	for i, value := range values {
		alone := []string{"*", "*", "*", "*", "*"}
		alone[i] = value
		if _, err := c.parser.Parse(strings.Join(alone, " ")); err != nil {
			return invalidField(i)
		}
	}
	return fault.Invalid("/cron", "is too long; use ranges and steps")
}

func invalidField(i int) error {
	return fault.Invalid("/cron", fmt.Sprintf("has an invalid %s; use *, or %s with lists, ranges and steps that are shorter than their range", fields[i].name, fields[i].values))
}
