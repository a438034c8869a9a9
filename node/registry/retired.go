package registry

import (
	"crypto/hmac"
	"errors"
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/node/mesh/table"
	"github.com/atoll-mesh/atoll/node/registry/stored"
	"github.com/atoll-mesh/atoll/signaling/mapper"
)

// ErrRetired means that an alias stands for no name any more.
var ErrRetired = errors.New("this link is no longer valid")

// maxFormerNames bounds a record. The first name always stays, because it may be a kept meeting's code.
const maxFormerNames = 8

// formerNames are the generated names that a room has given up, under its ID.
type formerNames struct {
	Names []string `json:"n"`
	Last  int64    `json:"t"` // Unix seconds
}

var formerSpec = table.Spec[formerNames]{
	Name: "former-name", Budget: 32 << 20,
	IsExpired: func(f formerNames, before time.Time) bool { return before.Sub(time.Unix(f.Last, 0)) > stored.MaxUnused },
}

// retire notes that rooms give up their names. A failure must not stop the withdrawal that follows.
func (g *Registry) retire(by Author, rooms ...stored.Room) {
	records := make(map[string]formerNames)
	priority := table.Ordinary
	for _, r := range rooms {
		f, exists := g.former.Get(r.ID)
		if !mapper.IsGenerated(r.Name) || slices.Contains(f.Names, r.Name) {
			continue
		}
		if len(f.Names) >= maxFormerNames {
			f.Names = slices.Delete(f.Names, 1, 2)
		}
		if !exists && mapper.IsMeetingCode(r.Name) {
			priority = by.Withdrawal()
		}
		records[r.ID] = formerNames{Names: append(f.Names, r.Name), Last: time.Now().Unix()}
	}
	if err := g.former.With(priority).PutAll(records); err != nil {
		g.cfg.Log.Debug("cannot save the former names of stored rooms", "error", err)
	}
}

// lastHolder returns the ID of the room that has given up a generated name, or "".
func (g *Registry) lastHolder(name string) string {
	if !mapper.IsGenerated(name) {
		return ""
	}
	for id := range g.index.Find(termName+name, "") { // it has expired
		return id
	}
	for id := range g.formerIndex.Find(name, "") {
		return id
	}
	return ""
}

// wasStored reports whether a name that no room holds is a generated one that a room has held. Nodes generate names
// only for stored rooms, so those need no record.
func (g *Registry) wasStored(name string) bool {
	return mapper.IsGenerated(name) && !mapper.IsMeetingCode(name) || g.lastHolder(name) != ""
}

// IsRetired reports whether a name opens no meeting. It is false while rooms may be missing.
func (g *Registry) IsRetired(now time.Time, name string) bool {
	visible := mapper.Visible(name)
	if !g.wasStored(visible) && (visible == name || !g.hasLookalike(now, "", name)) {
		return false
	}
	_, isHeld := g.Named(now, name)
	return !isHeld && g.IsComplete()
}

// hasLookalike reports whether any room but one has a name, if invisible characters are ignored.
func (g *Registry) hasLookalike(now time.Time, except, name string) bool {
	for _, term := range []string{termName, termVisible} {
		for id, r := range g.index.Find(term+mapper.Visible(name), "") {
			if id != except && !r.IsExpired(now) {
				return true
			}
		}
	}
	return false
}

// IsReserved reports whether a name is retired, and was not that of the room with an ID, which may be "".
func (g *Registry) IsReserved(now time.Time, id, name string) bool {
	return mapper.IsGenerated(name) && g.IsRetired(now, name) && (id == "" || g.lastHolder(name) != id)
}

// NamesOf returns the names under which a meeting can only be the room's: the one that it holds, and its retired ones.
func (g *Registry) NamesOf(now time.Time, r stored.Room) []string {
	f, _ := g.former.Get(r.ID)
	return slices.DeleteFunc(append(f.Names, r.Name), func(name string) bool {
		holder, _ := g.LastNamed(now, name)
		return holder.ID != r.ID
	})
}

// LastNamed is [Registry.Named], and also returns the room of a retired name.
func (g *Registry) LastNamed(now time.Time, name string) (stored.Room, bool) {
	if r, isHeld := g.Named(now, name); isHeld {
		return r, true
	}
	return g.Get(g.lastHolder(name))
}

// Unalias returns the name that a [stored.Room.Alias] stands for, and any other local part as it is.
func (g *Registry) Unalias(now time.Time, local string) (string, error) {
	_, alias := mapper.Split(local)
	id := stored.AliasRoom(alias)
	if id == "" {
		return local, nil
	}
	if !g.IsComplete() {
		return "", ErrIncomplete
	}
	r, exists := g.Get(id)
	if !exists {
		return "", ErrRetired
	}
	for _, name := range g.NamesOf(now, r) {
		if hmac.Equal([]byte(alias), []byte(r.Alias(name))) {
			return name, nil
		}
	}
	return "", ErrRetired
}
