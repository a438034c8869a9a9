package muc

import (
	"cmp"
	"html"
	"slices"
	"strings"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
)

const (
	maxAttendees = 1000
	maxNameBytes = 100
)

// attendance records who was in the room and who spoke, for how long. Every node sees all joins and departures and
// is told the speaking times, so each keeps its own record, and copies another node's when it opens the room.
type attendance struct {
	people map[string]*attendee // by [occupant.id]
}

type attendee struct {
	room.Attendee
	since time.Time // from when Attended is still to be counted; zero while the person is absent
}

// id returns the nick of the first occupancy of o's person.
func (o *occupant) id() string {
	if o.seat != "" {
		return o.seat[:8]
	}
	return o.nick
}

// displayName returns the name in a presence, shortened for lists.
func displayName(presence []byte) string {
	name := html.UnescapeString(string(nickname(presence)))
	return strings.ToValidUTF8(name[:min(len(name), maxNameBytes)], "")
}

func (a *attendance) enter(now time.Time, o *occupant) {
	a.count(now, o.user)
	p := a.people[o.id()]
	switch {
	case p == nil:
		p = a.add(room.Attendee{ID: room.EndpointID(o.id()), Joined: o.joined})
		if p == nil {
			return
		}
		p.since = earlier(o.joined.Clock(), now)
	case p.since.IsZero():
		p.since = now
		p.Left = 0
	}
	if p.User == "" && o.user != "" { // its time as a guest is its own
		p.Attended += now.Sub(p.since)
		p.since = now
		p.User = o.user
	}
	a.rename(o)
}

// add returns nil if the record is full of people who are present. Otherwise the shortest visit makes way.
func (a *attendance) add(first room.Attendee) *attendee {
	if len(a.people) >= maxAttendees {
		var shortest *attendee
		for _, p := range a.people {
			if p.since.IsZero() && (shortest == nil || cmp.Or(cmp.Compare(p.Attended, shortest.Attended), cmp.Compare(p.ID, shortest.ID)) < 0) {
				shortest = p
			}
		}
		if shortest == nil {
			return nil
		}
		delete(a.people, string(shortest.ID))
	}
	if a.people == nil {
		a.people = make(map[string]*attendee)
	}
	p := &attendee{Attendee: first}
	a.people[string(first.ID)] = p
	return p
}

func (a *attendance) rename(o *occupant) {
	if p := a.people[o.id()]; p != nil {
		p.Name = cmp.Or(displayName(o.presence), p.Name)
	}
}

func (a *attendance) leave(now time.Time, o *occupant) {
	if p := a.people[o.id()]; p != nil && !p.since.IsZero() {
		a.count(now, p.User)
		p.Attended += now.Sub(p.since)
		p.Left = room.At(now)
		p.since = time.Time{}
	}
}

// devices returns how many attendees each logged-in user has present. They share the time, so that it counts once.
func (a *attendance) devices() map[string]time.Duration {
	all := make(map[string]time.Duration)
	for _, p := range a.people {
		if p.User != "" && !p.since.IsZero() {
			all[p.User]++
		}
	}
	return all
}

// count adds a user's time up to now, before the number of its devices changes.
func (a *attendance) count(now time.Time, user string) {
	if user == "" {
		return
	}
	var present []*attendee
	for _, p := range a.people {
		if p.User == user && !p.since.IsZero() {
			present = append(present, p)
		}
	}
	for _, p := range present {
		p.Attended += now.Sub(p.since) / time.Duration(len(present))
		p.since = now
	}
}

// Attendees returns who is or was in the room, in the order of joining, with their times up to now.
func (r *Room) Attendees(now time.Time) []room.Attendee { return r.attendance.list(now) }

func (a *attendance) list(now time.Time) []room.Attendee {
	all, devices := make([]room.Attendee, 0, len(a.people)), a.devices()
	for _, p := range a.people {
		current := p.Attendee
		if !p.since.IsZero() {
			current.Attended += now.Sub(p.since) / max(devices[p.User], 1)
		}
		current.Attended = current.Attended.Truncate(time.Millisecond)
		current.Spoke = current.Spoke.Truncate(time.Millisecond)
		all = append(all, current)
	}
	slices.SortFunc(all, func(a, b room.Attendee) int { return cmp.Or(cmp.Compare(a.Joined, b.Joined), cmp.Compare(a.ID, b.ID)) })
	return all
}

// MergeAttendees takes over the record of a node that has held the room for longer. It may come before that node's
// occupants do.
func (r *Room) MergeAttendees(now time.Time, all []room.Attendee) { r.attendance.merge(now, all) }

func (a *attendance) merge(now time.Time, all []room.Attendee) {
	for _, theirs := range all[:min(len(all), maxAttendees)] {
		p := a.people[string(theirs.ID)]
		if p == nil {
			theirs.Name = strings.ToValidUTF8(theirs.Name[:min(len(theirs.Name), maxNameBytes)], "")
			theirs.Left = cmp.Or(theirs.Left, room.At(now)) // until it appears
			a.add(theirs)
			continue
		}
		p.Joined = min(p.Joined, theirs.Joined)
		p.Attended = theirs.Attended
		p.Spoke = max(p.Spoke, theirs.Spoke)
		p.User = cmp.Or(p.User, theirs.User)
		if !p.since.IsZero() {
			p.since = now
		}
	}
}
