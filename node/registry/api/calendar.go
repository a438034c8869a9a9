package api

import (
	"cmp"
	"io"
	"mime"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode"

	"github.com/atoll-mesh/atoll/node/registry/calendar"
	"github.com/atoll-mesh/atoll/node/registry/stored"
	"github.com/atoll-mesh/atoll/signaling/errcode"
	"github.com/atoll-mesh/atoll/signaling/mapper"
)

const (
	startFormat         = "2006-01-02T15:04"
	firstYear, endYear  = 2000, 2200 // of a start
	defaultMinutes      = 60
	maxMinutes          = 24 * 60
	maxWeeks            = 520
	untitled            = "Meeting"
	maxFileNameRunes    = 60
	calendarContentType = "text/calendar; charset=utf-8"
)

// serveCalendar gives only the guest link and the PIN, because an invitation is passed on.
func (s *Server) serveCalendar(w http.ResponseWriter, r *http.Request, c Caller) error {
	found, err := s.Room(c, r.PathValue("id"), stored.CoHost)
	if err != nil {
		return err
	}
	event, err := readEvent(r.URL.Query())
	if err != nil {
		return err
	}
	room := s.describe(c, found, stored.CoHost)
	switch {
	case room.Links.Guest == "":
		return NameTaken.Errorf("another room has this name; rename the room first")
	case room.Expires != nil && !event.Start.Before(*room.Expires):
		return Invalid.Errorf("start: the room has expired by then").Because(errcode.StartAfterExpiry)
	case room.Expires != nil:
		event.Until = room.Expires.Add(-time.Second)
	}
	event.RoomID = room.ID
	if mapper.IsGenerated(found.Name) {
		room.Name = untitled
	}
	event.Title = cmp.Or(mapper.PublicTitle(room.Title), mapper.PublicTitle(room.Name))
	event.Link = room.Links.Guest
	event.DialIn = room.DialIn.lines()
	event.Revision = max(0, int(time.UnixMilli(found.Edited).Sub(room.Created).Seconds()))
	header := w.Header()
	header.Set("Content-Type", calendarContentType)
	header.Set("X-Content-Type-Options", "nosniff")
	header.Set("Content-Disposition", mime.FormatMediaType("attachment", map[string]string{"filename": fileName(event.Title) + ".ics"}))
	_, _ = io.WriteString(w, event.File(c.Now)) // fails only when the client is gone
	return nil
}

func readEvent(query url.Values) (e calendar.Event, err error) {
	for name := range query {
		if !slices.Contains([]string{"start", "zone", "minutes", "weekly", "count"}, name) {
			return e, Invalid.Errorf("unknown parameter %.40q; want start, zone, minutes, weekly and count", name)
		}
	}
	zone, err := calendar.LoadZone(query.Get("zone"))
	if err != nil {
		return e, Invalid.Errorf("zone: %v", err)
	}
	switch e.Start, err = time.ParseInLocation(startFormat, query.Get("start"), zone); {
	case err != nil, len(query.Get("start")) != len(startFormat), e.Start.Year() < firstYear, e.Start.Year() >= endYear:
		return e, Invalid.Errorf("start: want a local time such as 2030-03-25T09:00")
	case e.Start.Format(startFormat) != query.Get("start"):
		return e, Invalid.Errorf("start: the clocks skip this time").Because(errcode.StartSkipped)
	}
	minutes, err := readNumber(query, "minutes", defaultMinutes, maxMinutes)
	if err != nil {
		return e, err
	}
	e.Length = time.Duration(minutes) * time.Minute
	if e.Weekly, err = strconv.ParseBool(cmp.Or(query.Get("weekly"), "false")); err != nil {
		return e, Invalid.Errorf("weekly: want true or false")
	}
	if query.Has("count") && !e.Weekly {
		return e, Invalid.Errorf("count: want weekly=true as well")
	}
	e.Count, err = readNumber(query, "count", 0, maxWeeks)
	return e, err
}

// fileName keeps only the words of a title.
func fileName(title string) string {
	name := []rune(strings.Join(strings.FieldsFunc(title, func(r rune) bool { return !unicode.In(r, unicode.L, unicode.M, unicode.N) }), "-"))
	return cmp.Or(string(name[:min(len(name), maxFileNameRunes)]), "invitation")
}
