// Package calendar writes an invitation to a room as an iCalendar file (RFC 5545).
//
// An event is in local time, so a weekly one keeps its hour when the clocks change. The file defines its time zone, because a reader need not know
// the zone's name. It has no METHOD and no attendees: it is imported, and asks for no reply.
package calendar

import (
	"fmt"
	"strconv"
	"strings"
	"time"

	ics "github.com/arran4/golang-ical"
)

const (
	localFormat = "20060102T150405"
	utcFormat   = localFormat + "Z"
	daysPerWeek = 7
)

// Event is a meeting in a room, or a weekly series of them.
type Event struct {
	RoomID   string
	Revision int // a calendar replaces an event by the same one of a higher revision
	Title    string
	Link     string
	DialIn   string    // lines that follow the link in the description
	Start    time.Time // in a zone of [LoadZone]
	Length   time.Duration
	Weekly   bool
	Count    int       // of a series; 0 for no limit
	Until    time.Time // no meeting of a series starts later, unless it is zero
}

// File returns the event as a file. The same room and start give the same UID.
func (e Event) File(now time.Time) string {
	file := ics.NewCalendarFor("Atoll")
	file.SetProductId("-//Atoll//Atoll//EN")
	file.AddVTimezone(timezone(e.Start))
	event := file.AddEvent(e.RoomID + "-" + e.Start.UTC().Format(utcFormat) + "@atoll")
	event.SetDtStampTime(now)
	event.SetSequence(e.Revision)
	event.SetProperty(ics.ComponentPropertyDtStart, e.Start.Format(localFormat), ics.WithTZID(e.Start.Location().String()))
	event.SetProperty(ics.ComponentPropertyDuration, fmt.Sprintf("PT%dM", int(e.Length.Minutes())))
	if e.Weekly {
		event.AddRrule("FREQ=WEEKLY;BYDAY=" + weekday(e.Start) + e.end())
	}
	event.SetSummary(e.Title)
	event.SetLocation(e.Link)
	event.SetDescription(strings.TrimSpace(e.Link + "\n\n" + e.DialIn))
	event.SetURL(e.Link)
	return file.Serialize(ics.WithNewLineWindows)
}

// end returns the earlier of a series' two limits, because a rule may have only one.
func (e Event) end() string {
	switch {
	case e.Count > 0 && (e.Until.IsZero() || !e.Start.AddDate(0, 0, daysPerWeek*(e.Count-1)).After(e.Until)):
		return ";COUNT=" + strconv.Itoa(e.Count)
	case !e.Until.IsZero():
		return ";UNTIL=" + e.Until.UTC().Format(utcFormat)
	}
	return ""
}

func weekday(t time.Time) string {
	return [...]string{"SU", "MO", "TU", "WE", "TH", "FR", "SA"}[t.Weekday()]
}
