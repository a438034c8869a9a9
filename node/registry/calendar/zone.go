package calendar

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"sort"
	"strconv"
	"strings"
	"time"
	_ "time/tzdata" // a container has no zone files

	ics "github.com/arran4/golang-ical"
)

// yearsAhead is how far a zone's definition is exact. Within it every date falls on every day of the week, which tells similar rules apart.
const yearsAhead = 12

// zoneName matches the names of the IANA database, and not the other files among a system's zones, such as localtime.
var zoneName = regexp.MustCompile(`^[A-Z][\w+-]{0,30}(/[\w+-]{1,30}){0,2}$`)

// LoadZone returns the zone with a name of the IANA database.
func LoadZone(name string) (*time.Location, error) {
	if zoneName.MatchString(name) && name != "Local" {
		if zone, err := time.LoadLocation(name); err == nil {
			return zone, nil
		}
	}
	return nil, errors.New("want a time zone such as Europe/Berlin")
}

// change is what a transition does, and when in the week and the year.
type change struct {
	from, to int // seconds east of UTC
	name     string
	isDST    bool
	month    time.Month
	weekday  time.Weekday
	clock    string
}

// observance is a run of equal changes in consecutive years.
type observance struct {
	change
	first, last time.Time // in the offset before the change
	// Every change was in the seven days from each day of the month between earliest and latest, and with isLastWeek in the month's last seven.
	earliest, latest int
	isLastWeek       bool
}

// timezone defines the zone of a time from the year before it on. It uses yearly rules where it can, because Outlook reads nothing else.
func timezone(start time.Time) *ics.VTimezone {
	from, to := start.AddDate(-1, 0, 0), time.Date(start.Year()+yearsAhead+1, time.January, 1, 0, 0, 0, 0, start.Location())
	all := observances(from, to)
	if len(all) == 0 || all[0].first.After(start) {
		name, offset := start.Zone()
		epoch := time.Unix(0, 0).UTC()
		all = slices.Insert(all, 0, observance{change: change{from: offset, to: offset, name: name}, first: epoch, last: epoch})
	}
	zone := ics.NewTimezone(start.Location().String())
	for _, o := range all {
		var c ics.ComponentBase
		c.SetProperty(ics.ComponentPropertyDtStart, o.first.Format(localFormat))
		c.SetProperty(ics.ComponentProperty(ics.PropertyTzoffsetfrom), formatOffset(o.from))
		c.SetProperty(ics.ComponentProperty(ics.PropertyTzoffsetto), formatOffset(o.to))
		c.SetProperty(ics.ComponentProperty(ics.PropertyTzname), o.name)
		if !o.last.Equal(o.first) {
			c.AddRrule(o.rule(to.Year() - 1))
		}
		if o.isDST {
			zone.Components = append(zone.Components, &ics.Daylight{ComponentBase: c})
		} else {
			zone.Components = append(zone.Components, &ics.Standard{ComponentBase: c})
		}
	}
	return zone
}

// observances looks at every day, because [time.Time.ZoneBounds] also reports the turn of a year once a zone follows a rule.
func observances(from, to time.Time) (all []observance) {
	const day = 24 * time.Hour
	for t := from.Truncate(time.Second); t.Before(to); t = t.Add(day) {
		before := offsetAt(t)
		if offsetAt(t.Add(day)) == before {
			continue
		}
		seconds := sort.Search(int(day.Seconds()), func(i int) bool { return offsetAt(t.Add(time.Duration(i)*time.Second)) != before })
		next := newObservance(t.Add(time.Duration(seconds)*time.Second), before)
		if i := slices.IndexFunc(all, next.continues); i >= 0 {
			o := &all[i]
			o.last = next.last
			o.earliest = max(o.earliest, next.earliest)
			o.latest = min(o.latest, next.latest)
			o.isLastWeek = o.isLastWeek && next.isLastWeek
		} else {
			all = append(all, next)
		}
	}
	return all
}

func newObservance(at time.Time, before int) observance {
	name, after := at.Zone()
	local := at.In(time.FixedZone("", before))
	return observance{
		// Not IsDST: some databases call Ireland's winter its daylight saving time.
		change: change{from: before, to: after, name: name, isDST: after > before, month: local.Month(), weekday: local.Weekday(), clock: local.Format(time.TimeOnly)},
		first:  local, last: local,
		earliest: max(1, local.Day()-daysPerWeek+1), latest: local.Day(), isLastWeek: local.AddDate(0, 0, daysPerWeek).Month() != local.Month(),
	}
}

func (o observance) continues(run observance) bool {
	isSameWeek := o.isLastWeek && run.isLastWeek || max(o.earliest, run.earliest) <= min(o.latest, run.latest)
	return o.change == run.change && o.first.Year() == run.last.Year()+1 && isSameWeek
}

// rule has no end if the run lasts until the last year that was examined.
func (o observance) rule(lastYear int) string {
	rule := fmt.Sprintf("FREQ=YEARLY;BYMONTH=%d;BYDAY=", o.month)
	switch week := (o.latest - 1) / daysPerWeek; {
	case o.isLastWeek:
		rule += "-1" + weekday(o.first)
	case week*daysPerWeek+1 >= o.earliest:
		rule += strconv.Itoa(week+1) + weekday(o.first)
	default:
		var days []string
		for d := o.latest; d < o.latest+daysPerWeek && d <= 31; d++ {
			days = append(days, strconv.Itoa(d))
		}
		rule += weekday(o.first) + ";BYMONTHDAY=" + strings.Join(days, ",")
	}
	if o.last.Year() < lastYear {
		rule += ";COUNT=" + strconv.Itoa(o.last.Year()-o.first.Year()+1)
	}
	return rule
}

func offsetAt(t time.Time) int {
	_, offset := t.Zone()
	return offset
}

func formatOffset(seconds int) string {
	return time.Unix(0, 0).In(time.FixedZone("", seconds)).Format("-0700")
}
