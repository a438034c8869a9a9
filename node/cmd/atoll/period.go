package main

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/atoll-mesh/atoll/node/admin/history"
	"github.com/atoll-mesh/atoll/node/config"
)

// periodFlags select a period of the past. They are pointers so that an empty variable in a script is refused, and does not select everything.
type periodFlags struct {
	At    *string `placeholder:"TIME" help:"Within five minutes of a local time, or on a day: 10:00, \"yesterday 10:00\", \"2026-03-04 10:00\", monday, or RFC 3339."`
	From  *string `placeholder:"TIME" help:"From a time or day on."`
	To    *string `placeholder:"TIME" help:"Up to a time, or to the end of a day."`
	Since *string `placeholder:"PERIOD" help:"During the last 90min, 2h or 7d, or from a time on."`
}

// period returns zero for an open end. Times without a zone are in that of now.
func (f periodFlags) period(now time.Time) (from, to time.Time, err error) {
	switch {
	case f.At != nil && (f.From != nil || f.To != nil || f.Since != nil):
		return from, to, errors.New("--at cannot be combined with --from, --to or --since")
	case f.From != nil && f.Since != nil:
		return from, to, errors.New("--from cannot be combined with --since")
	case f.At != nil:
		at, err := parseMoment("--at", *f.At, now)
		if at.wholeDay {
			return at.Time, at.end(), err
		}
		return at.Add(-history.Margin), at.Add(history.Margin), err
	}
	var start moment
	if f.From != nil {
		start, err = parseMoment("--from", *f.From, now)
	} else if f.Since != nil {
		start, err = parseMoment("--since", *f.Since, now)
	}
	if err != nil || f.To == nil {
		return start.Time, to, err
	}
	end, err := parseMoment("--to", *f.To, now)
	if err != nil {
		return from, to, err
	}
	if end.undated && !start.IsZero() { // --from "monday 23:00" --to 01:00
		end.Time = onDay(start.In(now.Location()), end.Time)
		if end.Before(start.Time) {
			end.Time = end.AddDate(0, 0, 1)
		}
	}
	if end.end().Before(start.Time) {
		err = fmt.Errorf("--to: %s is before the start, %s", end.Format(zonedLayout), start.Format(zonedLayout))
	}
	return start.Time, end.end(), err
}

const zonedLayout = time.DateTime + " MST"

// moment is a time as people type it.
type moment struct {
	time.Time
	wholeDay bool // it has no time of day
	undated  bool // it has only that
}

func (m moment) end() time.Time {
	if m.wholeDay {
		return m.AddDate(0, 0, 1).Add(-time.Microsecond)
	}
	return m.Time
}

var (
	// dayAndClock matches text in lower case.
	dayAndClock = regexp.MustCompile(`^(\d{4}-\d\d?-\d\d?|[a-z]+)?(?:t|,? at |,? )?(\d.*?)?( ?utc|z)?$`)
	// minutes means what it does in a shell. The settings refuse it, because there it may be taken for months.
	minutes = regexp.MustCompile(`^\d+ ?m$`)
)

// parseMoment takes a time of day or a weekday for the latest one that has begun.
func parseMoment(flag, text string, now time.Time) (moment, error) {
	invalid := fmt.Errorf(`%s: %.64q is not a time; want one such as 10:00, "yesterday 10:00", "2026-03-04 10:00", 2026-03-04T10:00:00Z or "2h ago"`, flag, text)
	text = strings.ToLower(strings.Join(strings.Fields(text), " "))
	for _, layout := range []string{time.RFC3339, "2006-01-02T15:04Z07:00", "2006-01-02 15:04:05Z07:00", "2006-01-02 15:04:05 -0700"} {
		if t, err := time.Parse(layout, strings.ToUpper(text)); err == nil {
			return moment{Time: t}, nil
		}
	}
	if ago, ok := parseAgo(text); ok {
		return moment{Time: now.Add(-ago)}, nil
	}
	parts := dayAndClock.FindStringSubmatch(text)
	if parts == nil || parts[1]+parts[2] == "" {
		return moment{}, invalid
	}
	if parts[3] != "" {
		now = now.UTC()
	}
	m := moment{wholeDay: parts[2] == "", undated: parts[1] == ""}
	day, dayOK := parseDay(parts[1], now)
	clock, clockOK := parseClock(parts[2])
	if !dayOK || !clockOK {
		return moment{}, invalid
	}
	m.Time = onDay(day, clock)
	if m.undated && flag != "--to" && m.After(now.Add(history.Margin)) {
		m.Time = onDay(day.AddDate(0, 0, -1), clock)
	}
	m.undated = m.undated && parts[3] == ""
	return m, nil
}

func parseAgo(text string) (time.Duration, bool) {
	if text == "now" {
		return 0, true
	}
	text = strings.TrimSuffix(text, " ago")
	if minutes.MatchString(text) {
		text += "in"
	}
	period, err := config.ParsePeriod(text)
	return time.Duration(period), err == nil && period > 0
}

func parseDay(text string, now time.Time) (time.Time, bool) {
	switch text {
	case "", "today":
		return now, true
	case "yesterday":
		return now.AddDate(0, 0, -1), true
	}
	for ago := range 7 {
		day := now.AddDate(0, 0, -ago)
		if name := strings.ToLower(day.Weekday().String()); slices.Contains([]string{name, name[:3]}, text) {
			return day, true
		}
	}
	day, err := time.Parse("2006-1-2", text)
	return time.Date(day.Year(), day.Month(), day.Day(), 12, 0, 0, 0, now.Location()), err == nil // some days have no midnight
}

func parseClock(text string) (time.Time, bool) {
	for _, layout := range []string{"15:04", "15:04:05", "15.04", "3:04pm", "3pm"} {
		if clock, err := time.Parse(layout, strings.NewReplacer(" am", "am", " pm", "pm").Replace(text)); err == nil {
			return clock, true
		}
	}
	return time.Time{}, text == ""
}

func onDay(day, clock time.Time) time.Time {
	return time.Date(day.Year(), day.Month(), day.Day(), clock.Hour(), clock.Minute(), clock.Second(), 0, day.Location())
}
