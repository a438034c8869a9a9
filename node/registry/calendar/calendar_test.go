package calendar

import (
	"slices"
	"strings"
	"testing"
	"time"
	"unicode/utf8"

	"github.com/emersion/go-ical"
	"github.com/teambition/rrule-go"
)

// reading is a file as another library than the writer's understands it.
type reading struct {
	event       ical.Event
	transitions []transition // by the file's VTIMEZONE alone
}

type transition struct {
	at       time.Time
	from, to int
}

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

// expand returns a component's local start times, with UTC in place of their zone.
func expand(c *ical.Component, years int) []time.Time {
	start := must(time.Parse(localFormat, c.Props.Get("DTSTART").Value))
	option := must(c.Props.RecurrenceRule())
	if option == nil {
		return []time.Time{start}
	}
	option.Dtstart = start
	return must(rrule.NewRRule(*option)).Between(start, start.AddDate(years, 0, 0), true)
}

func read(t *testing.T, e Event) (r reading) {
	t.Helper()
	text := e.File(time.Unix(1798569376, 0))
	for line := range strings.SplitSeq(text, "\r\n") {
		if len(line) > 75 || !utf8.ValidString(line) || strings.ContainsAny(line, "\r\n") {
			t.Fatalf("the line %q is not folded correctly", line)
		}
	}
	file := must(ical.NewDecoder(strings.NewReader(text)).Decode())
	if err := ical.NewEncoder(new(strings.Builder)).Encode(file); err != nil || len(file.Children) != 2 { // the encoder checks the required properties
		t.Fatalf("%v in\n%s", err, text)
	}
	r.event = file.Events()[0]
	if zone := file.Children[0]; zone.Props.Get("TZID").Value != r.event.Props.Get("DTSTART").Params.Get("TZID") {
		t.Fatalf("the event's zone is not defined in\n%s", text)
	}
	for _, c := range file.Children[0].Children {
		offset := func(name string) int { return offsetAt(must(time.Parse("-0700", c.Props.Get(name).Value))) }
		for _, local := range expand(c, 30) {
			from := offset("TZOFFSETFROM")
			r.transitions = append(r.transitions, transition{local.Add(-time.Duration(from) * time.Second), from, offset("TZOFFSETTO")})
		}
	}
	slices.SortFunc(r.transitions, func(a, b transition) int { return b.at.Compare(a.at) })
	return r
}

func (r reading) offsetAt(at time.Time) int {
	return r.transitions[slices.IndexFunc(r.transitions, func(tr transition) bool { return !tr.at.After(at) })].to
}

// starts returns the times of the meetings in UTC.
func (r reading) starts() (all []string) {
	for _, local := range expand(r.event.Component, 1) {
		all = append(all, local.Add(-time.Duration(r.offsetAt(local))*time.Second).Format("01-02T15:04"))
	}
	return all
}

func lesson(zone string) Event {
	start := time.Date(2027, time.March, 15, 9, 0, 0, 0, must(LoadZone(zone)))
	return Event{RoomID: "r", Title: "Maths", Link: "https://a.example/maths", Start: start, Length: 45 * time.Minute}
}

func TestSeriesKeepsItsHourAcrossSummerTime(t *testing.T) {
	week3 := time.Date(2027, time.March, 30, 0, 0, 0, 0, time.UTC)
	for name, c := range map[string]struct {
		weekly bool
		count  int
		until  time.Time
		want   string
	}{
		"single":        {false, 0, week3, "03-15T08:00"},
		"counted":       {true, 4, time.Time{}, "03-15T08:00 03-22T08:00 03-29T07:00 04-05T07:00"},
		"until":         {true, 0, week3, "03-15T08:00 03-22T08:00 03-29T07:00"},
		"expires first": {true, 9, week3, "03-15T08:00 03-22T08:00 03-29T07:00"},
		"counted first": {true, 2, week3, "03-15T08:00 03-22T08:00"},
	} {
		e := lesson("Europe/Berlin")
		e.Weekly, e.Count, e.Until = c.weekly, c.count, c.until
		r := read(t, e)
		if got := strings.Join(r.starts(), " "); got != c.want {
			t.Errorf("%s: %s, want %s", name, got, c.want)
		}
		if length := must(r.event.DateTimeEnd(nil)).Sub(must(r.event.DateTimeStart(nil))); length != e.Length {
			t.Errorf("%s: it lasts %v", name, length)
		}
	}
}

func TestZonesAgreeWithTheDatabase(t *testing.T) {
	for _, zone := range strings.Fields(`Europe/Berlin Europe/Dublin America/New_York America/Santiago America/Nuuk America/Sao_Paulo Asia/Jerusalem Asia/Gaza
		Asia/Kathmandu Africa/Cairo Africa/Casablanca Australia/Lord_Howe Pacific/Chatham Antarctica/Troll UTC Etc/GMT+5`) {
		e := lesson(zone)
		r, end := read(t, e), e.Start.AddDate(yearsAhead, 0, 0)
		var times []time.Time
		for at := e.Start; at.Before(end); at = at.AddDate(0, 0, 3) {
			times = append(times, at)
		}
		for _, tr := range r.transitions {
			if tr.at.After(e.Start) && tr.at.Before(end) {
				times = append(times, tr.at, tr.at.Add(-time.Second))
			}
		}
		for _, at := range times {
			if got, want := r.offsetAt(at), offsetAt(at.In(e.Start.Location())); got != want {
				t.Fatalf("%s at %v: the offset is %d, want %d", zone, at, got, want)
			}
		}
	}
}

func TestUsualZonesHaveTwoYearlyRules(t *testing.T) {
	for zone, want := range map[string][]string{
		"Europe/Berlin":    {"BYMONTH=3;BYDAY=-1SU\r", "BYMONTH=10;BYDAY=-1SU\r"},
		"America/New_York": {"BYMONTH=3;BYDAY=2SU\r", "BYMONTH=11;BYDAY=1SU\r"},
	} {
		if text := lesson(zone).File(time.Now()); strings.Count(text, "TZOFFSETTO") != 2 || !strings.Contains(text, want[0]) || !strings.Contains(text, want[1]) {
			t.Errorf("want only %q in\n%s", want, text)
		}
	}
}

func TestTitlesStayText(t *testing.T) {
	for _, title := range []string{
		`a;b,c\n:"d"\`, "x\nEND:VEVENT\nBEGIN:VEVENT", strings.Repeat("数学🙂", 60), " " + strings.Repeat("<b>", 60), strings.Repeat("x", 66) + strings.Repeat(" ", 120) + "y",
	} {
		e := lesson("UTC")
		e.Title, e.Link = title, "https://a.example/"+strings.Repeat("%c3%a4", 40)
		props := read(t, e).event.Props
		if got := must(props.Text("SUMMARY")); got != title || must(props.URI("URL")).String() != e.Link || must(props.Text("LOCATION")) != e.Link {
			t.Errorf("%q is read as %q, with %v", title, got, props)
		}
	}
}

func TestUIDFollowsRoomAndStart(t *testing.T) {
	uid := func(change func(*Event)) string {
		e := lesson("Europe/Berlin")
		change(&e)
		return read(t, e).event.Props.Get("UID").Value
	}
	same := uid(func(*Event) {})
	if uid(func(e *Event) { e.Title, e.Weekly = "Art", true }) != same || uid(func(e *Event) { e.RoomID = "s" }) == same ||
		uid(func(e *Event) { e.Start = e.Start.Add(time.Minute) }) == same {
		t.Error("want one UID for each room and start")
	}
}

func TestOnlyNamedZonesLoad(t *testing.T) {
	for _, name := range []string{"", "Local", "localtime", "right/UTC", "Europe", "Europe/Atlantis", "Europe/Berlin\r\nX:y"} {
		if _, err := LoadZone(name); err == nil {
			t.Errorf("%q is taken for a zone", name)
		}
	}
}

func TestFileOfAnEndlessSeries(t *testing.T) {
	e := lesson("Europe/Dublin")
	e.Weekly, e.Revision, e.DialIn = true, 7, "PIN:1#"
	want := strings.Fields(`BEGIN:VCALENDAR VERSION:2.0 PRODID:-//Atoll//Atoll//EN BEGIN:VTIMEZONE TZID:Europe/Dublin
		BEGIN:DAYLIGHT DTSTART:20260329T010000 TZOFFSETFROM:+0000 TZOFFSETTO:+0100 TZNAME:IST RRULE:FREQ=YEARLY;BYMONTH=3;BYDAY=-1SU END:DAYLIGHT
		BEGIN:STANDARD DTSTART:20261025T020000 TZOFFSETFROM:+0100 TZOFFSETTO:+0000 TZNAME:GMT RRULE:FREQ=YEARLY;BYMONTH=10;BYDAY=-1SU END:STANDARD
		END:VTIMEZONE BEGIN:VEVENT UID:r-20270315T090000Z@atoll DTSTAMP:19700101T000100Z SEQUENCE:7 DTSTART;TZID=Europe/Dublin:20270315T090000
		DURATION:PT45M RRULE:FREQ=WEEKLY;BYDAY=MO SUMMARY:Maths LOCATION:https://a.example/maths DESCRIPTION:https://a.example/maths\n\nPIN:1#
		URL:https://a.example/maths END:VEVENT END:VCALENDAR`)
	if got := strings.Fields(e.File(time.Unix(60, 0))); !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestLastMeetingMayStartAtTheLimit(t *testing.T) {
	e := lesson("Europe/Berlin")
	e.Weekly, e.Count = true, 3
	for early, want := range map[time.Duration]string{0: "COUNT=3", time.Second: "UNTIL=20270329T065959Z"} {
		e.Until = e.Start.AddDate(0, 0, 14).Add(-early)
		if got := read(t, e).event.Props.Get("RRULE").Value; got != "FREQ=WEEKLY;BYDAY=MO;"+want {
			t.Errorf("got %s, want it to end with %s", got, want)
		}
	}
}

func TestZoneIsDefinedFromTheStartForTwelveYears(t *testing.T) {
	for year, want := range map[int][]int{2002: {9 * 3600, 9 * 3600}, 2003: {9 * 3600, 8.5 * 3600}} {
		e := lesson("Asia/Pyongyang") // its offset was constant until August 2015
		e.Start = e.Start.AddDate(year-e.Start.Year(), 0, 0)
		r := read(t, e)
		if got := []int{r.offsetAt(e.Start), r.offsetAt(e.Start.AddDate(14, 0, 0))}; !slices.Equal(got, want) {
			t.Errorf("from %d: got the offsets %v, want %v", year, got, want)
		}
	}
}
