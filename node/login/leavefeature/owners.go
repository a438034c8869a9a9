package leavefeature

import (
	"cmp"
	"context"
	"fmt"
	"net/url"
	"strings"

	"github.com/atoll-mesh/atoll/node/doctor"
	"github.com/atoll-mesh/atoll/node/registry"
	"github.com/atoll-mesh/atoll/node/registry/stored"
)

// Room names a stored room to the operator.
type Room struct {
	ID    string `json:"id"`
	Name  string `json:"name"`
	Title string `json:"title"`
}

func roomOf(r stored.Room) Room {
	name, _ := url.PathUnescape(r.Path()) // without a name, the ID will do
	return Room{ID: r.ID, Name: name, Title: r.Title}
}

func (r Room) String() string {
	if r.Title == "" {
		return fmt.Sprintf("%s (%s)", r.Name, r.ID)
	}
	return fmt.Sprintf("%.60q (%s, %s)", r.Title, r.Name, r.ID)
}

const (
	assign = "run atoll rooms change ROOM --owner PERSON, or atoll rooms delete ROOM"
	passOn = "if the owner has left, run atoll user remove OWNER --successor PERSON"
)

var findings = []struct {
	cause        registry.Cause
	text, remedy string
}{
	{registry.OwnerLeft, "their owner has left", assign},
	{registry.OwnerSuspended, "their owner cannot log in, or is dormant", passOn + "; else " + assign},
	{registry.OwnerDenied, "the login rules do not let their owner host them", "change the rules, or " + assign},
	{registry.MakerDenied, "they were stored without a login, and their keys no longer work", assign},
	{registry.NeverOwned, "whoever has their host link owns them", assign},
}

func (s service) checkOwners(ctx context.Context) (all []doctor.Check) {
	rooms := map[registry.Cause]sample{}
	for room, cause := range s.Registry.Orphans(s.Login) {
		if ctx.Err() != nil {
			break
		}
		found := rooms[cause]
		found.add(strings.TrimSuffix(roomOf(room).String()+" of "+cmp.Or(room.Owner, room.Former.Key), " of "))
		rooms[cause] = found
	}
	for _, f := range findings {
		if rooms[f.cause].total > 0 {
			all = append(all, doctor.Check{
				Status: doctor.Warn,
				Text:   fmt.Sprintf("stored rooms without an owner; %s: %s", f.text, rooms[f.cause]),
				Remedy: f.remedy + "; atoll rooms list --ownerless lists all",
			})
		}
	}
	return all
}
