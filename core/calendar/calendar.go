// Package calendar declares the node service for time zones and cron expressions. Their rules
// differ between releases and hosts, so they are used in queries, in Prepare and in leader tasks,
// and never while a command is applied.
package calendar

import "time"

// Calendar loads time zones and parses cron expressions. The errors of Zone and Parse are validation faults that
// point to the input members timezone and cron.
type Calendar interface {
	// Zone returns the time zone with an IANA name. The empty name is UTC.
	Zone(name string) (*time.Location, error)
	// BuiltInZone returns a time zone by the rules in the program, and not by the host's files. So all nodes of a release agree.
	BuiltInZone(name string) (*time.Location, error)
	// Parse returns the occurrences of a cron expression in the named zone.
	Parse(expression, zone string) (Times, error)
}

// Times is a series of occurrences.
type Times interface {
	// Next returns the first occurrence after t, in the zone of the series. It returns the zero
	// time if there is none.
	Next(t time.Time) time.Time
}
