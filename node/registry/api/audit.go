package api

import (
	"slices"
	"strings"

	"github.com/atoll-mesh/atoll/node/audit"
	"github.com/atoll-mesh/atoll/node/registry/stored"
)

// party returns the caller as an actor. known is what the listener knows of it.
func (c Caller) party(known audit.Party) audit.Party {
	p := audit.Person(c.User)
	switch {
	case known.Kind == audit.Operator:
		return known
	case c.Operator:
		p = audit.Party{Kind: audit.Operator, Method: "api-key"}
	case c.HostKey != "":
		p = audit.Party{Kind: audit.HostKey, ID: stored.HostKeyRoom(c.HostKey)}
	}
	p.Address = known.Address
	return p
}

func (s *Server) record(c Caller, action audit.Action, room stored.Room, detail string) {
	s.cfg.Audit.Record(entry(c, action, room, detail))
}

func entry(c Caller, action audit.Action, room stored.Room, detail string) audit.Entry {
	target := audit.Party{Kind: audit.StoredRoom, ID: room.ID}
	return audit.Entry{Actor: c.Actor, Action: action, Target: target, Room: room.Name, Detail: detail}
}

// recordUpdate records what differs between two versions of a room.
func (s *Server) recordUpdate(c Caller, before, after stored.Room) {
	if fields := changedFields(before.Settings, after.Settings); fields != "" {
		e := entry(c, audit.ChangeRoom, after, fields)
		e.Withdraws = after.Withdraws(before)
		s.cfg.Audit.Record(e)
	}
	var keys []string
	for _, kind := range []stored.KeyKind{stored.HostKey, stored.ViewerKey, stored.StreamKey} {
		if before.Key(kind) != after.Key(kind) {
			keys = append(keys, string(kind))
		}
	}
	if before.SeedStamp() != after.SeedStamp() {
		keys = []string{string(AllKeys)}
	}
	if len(keys) > 0 {
		s.record(c, audit.ReplaceKeys, after, strings.Join(keys, ", "))
	}
}

// changedFields names the fields of an [Edit], with the values of those that give access.
func changedFields(before, after stored.Settings) string {
	var fields []string
	note := func(differs bool, text string) {
		if differs {
			fields = append(fields, text)
		}
	}
	note(before.Name != after.Name, "name") // the former name may be bound to other regions than the entry's room
	note(before.Title != after.Title, "title")
	note(before.Owner != after.Owner, "owner ["+after.Owner+"]")
	note(before.Access != after.Access, "access "+string(after.Access))
	note(before.Controls != after.Controls, "controls")
	note(before.RecordingsNeedLogin != after.RecordingsNeedLogin, "recordings_need_login")
	note(before.Expires != after.Expires, "expires")
	note(!slices.Equal(before.CoHosts, after.CoHosts), "co_hosts ["+strings.Join(after.CoHosts, " ")+"]")
	return strings.Join(fields, "; ")
}
