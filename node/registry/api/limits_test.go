package api

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"
)

func TestBurstsAndRefillIntervals(t *testing.T) {
	s, now := New(Config{}), time.Now()
	change := s.LimitChanges(func(http.ResponseWriter, *http.Request, Caller) error { return nil })
	for name, c := range map[string]struct {
		burst    int
		interval time.Duration
		take     func(*http.Request) error
	}{
		"requests":        {2000, 20 * time.Millisecond, func(r *http.Request) error { return s.limits.requests.take(now, r) }},
		"changes":         {200, 200 * time.Millisecond, func(r *http.Request) error { return change(nil, r, Caller{Now: now}) }},
		"rooms of users":  {200, 20 * time.Second, func(r *http.Request) error { return s.limits.takeRoom(r, Caller{Now: now, User: users["ann"]}) }},
		"rooms of guests": {30, 2 * time.Minute, func(r *http.Request) error { return s.limits.takeRoom(r, Caller{Now: now, User: users["nameless"]}) }},
	} {
		drain := func(after time.Duration, address string) (taken int) {
			now = now.Add(after)
			r := &http.Request{RemoteAddr: address}
			for taken <= c.burst && c.take(r) == nil {
				taken++
			}
			return taken
		}
		equal(t, name+": burst", drain(0, "[2001:db8::1]:1"), c.burst)
		equal(t, name+": same /64 before the interval", drain(c.interval-1, "[2001:db8::2]:2"), 0)
		equal(t, name+": after the interval", drain(1, "[2001:db8::1]:1"), 1)
		equal(t, name+": another /64", drain(0, "[2001:db8:0:1::1]:1"), c.burst)
		equal(t, name+": loopback", drain(0, "[::1]:1"), c.burst+1)
	}
}

func TestOnlyTheOperatorIsExemptFromLimits(t *testing.T) {
	atSite(t, true, func(s *site) {
		at := "~/" + s.do("ann", "POST ~", success).ID
		exhaust := func(l limit) {
			r := &http.Request{RemoteAddr: s.client + ":1"}
			for range 2000 {
				_ = l.take(time.Now(), r)
			}
		}
		exhaust(s.server.limits.guestRoomsAtNode)
		s.want("Retry-After", s.do("nameless", "POST ~", RateLimited).header.Get("Retry-After"), "30")
		exhaust(s.server.limits.changes)
		for _, request := range []string{"PATCH " + at, "DELETE " + at, "POST " + at + "/revoke"} {
			s.want("Retry-After", s.do("ann", request, RateLimited).header.Get("Retry-After"), "1")
		}
		s.do("ann", "GET "+at, success)
		exhaust(s.server.limits.requests)
		for _, token := range []string{guest, "ann", "wrong"} {
			s.do(token, "GET "+at, RateLimited)
		}
		s.want("status", s.do(operator, "DELETE "+at, success).status, 204)
	})
}

func TestBoundsOfARequest(t *testing.T) {
	atSite(t, false, func(s *site) {
		at := "~/" + s.do(guest, "POST ~", success).ID
		ics := "GET " + at + "/invitation.ics?zone=UTC&start="
		for _, c := range []struct{ request, valid, invalid string }{
			{"GET ~?limit=%s", "1", "0"},
			{"GET ~?after=" + strings.Repeat("f", 63) + "%s", "f", "ff"},
			{"GET ~?name=a&%s", "limit=200", "owner=b"},
			{"GET ~?name=%s", "a/b", "a/b/c"},
			{ics + "%s", "2000-01-01T00:00", "1999-12-31T23:59"},
			{ics + "%s", "2199-12-31T23:59", "2200-01-01T00:00"},
			{ics + "2027-03-22T09:00&minutes=%s", "1440", "1441"},
			{ics + "2027-03-22T09:00&weekly=%s", "false", "yes"},
			{ics + "2027-03-22T09:00&weekly=true&count=%s", "520", "521"},
			{"PATCH " + at + ` {"owner":%q}`, "directory:a", "directory:"},
			{"PATCH " + at + ` {"owner":%q}`, "openid:a", "my-openid:a"},
			{"PATCH " + at + ` {"owner":%q}`, "token:a", "token"},
			{"PATCH " + at + ` {"expires":%q}`, "9999-12-31T23:59:59Z", "9999-12-31T23:00:00-01:00"},
			{"PATCH " + at + ` {"expires":%q}`, "2000-01-01T00:00:01Z", "2000-01-01T00:00:00Z"},
		} {
			s.do(operator, fmt.Sprintf(c.request, c.valid), success)
			s.do(operator, fmt.Sprintf(c.request, c.invalid), Invalid)
		}
		s.do(operator, "PATCH "+at+" "+strings.Repeat(" ", 65536), success)
		s.do(operator, "PATCH "+at+" "+strings.Repeat(" ", 65537), TooLarge)
		page, _ := ReadPage(httptest.NewRequest(http.MethodGet, "/", nil))
		s.want("default page", page, Page{Limit: 50})
	})
}
