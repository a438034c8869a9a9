package roomname

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/atoll-mesh/atoll/node/registry/stored"
	"github.com/atoll-mesh/atoll/signaling/mapper"
)

// maxTitled bounds the rooms that one search by title covers.
const maxTitled = 100

// Registry has the stored rooms.
type Registry interface {
	LastNamed(now time.Time, name string) (stored.Room, bool)
	ListTitled(title, after string, limit int) []stored.Room
	NamesOf(now time.Time, r stored.Room) []string
}

// Finder knows rooms by their titles too. Without a registry no room has one.
type Finder struct {
	Domain   string
	Registry Registry
}

// Find is [Resolve], followed by the stored rooms that have the text as their title. A stored room's name means that
// room alone, so that nobody gets into its results by choosing a title.
func (f Finder) Find(text string) ([]string, error) {
	jids, err := Resolve(f.Domain, text)
	if f.Registry == nil || slices.ContainsFunc(jids, func(jid string) bool { return f.room(jid).ID != "" }) {
		return jids, err
	}
	titled := f.Registry.ListTitled(text, "", maxTitled+1)
	if len(titled) > maxTitled {
		return nil, fmt.Errorf("room: more than %d rooms have this title; give a link or a JID", maxTitled)
	}
	for _, r := range titled {
		for _, name := range f.Registry.NamesOf(time.Now(), r) {
			jids = append(jids, name+"@"+mapper.Mapper{Domain: f.Domain}.Rooms())
		}
	}
	if len(jids) == 0 {
		return nil, err
	}
	return jids, nil
}

// Title returns the present title of the stored room with a JID, or "".
func (f Finder) Title(jid string) string { return f.room(jid).Title }

func (f Finder) room(jid string) stored.Room {
	if f.Registry == nil {
		return stored.Room{}
	}
	name, _, _ := strings.Cut(jid, "@")
	r, _ := f.Registry.LastNamed(time.Now(), name)
	return r
}

// Titles returns the titles of the rooms of records, by JID.
func Titles[Record any](f Finder, records []Record, jid func(Record) string) map[string]string {
	titles := make(map[string]string)
	for _, r := range records {
		if title := f.Title(jid(r)); title != "" {
			titles[jid(r)] = title
		}
	}
	return titles
}
