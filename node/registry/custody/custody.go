// Package custody has the parts of a conference that end the meeting's own keys, its live stream and its seats with the
// rights of those who hold them. It is an engine.
//
// A key's holders are the moderators who were told it, present or not. That of a live stream is who started it. Each
// node remembers those whom it has seen, and the room state has the maker, so a node that comes later knows one. The
// sequencer replaces a key when a holder has lost a right that they had, or when the stored room has a new seed. It
// judges the person and not the connection, so a logout or an expired token ends nothing.
//
// A stored room's lasting keys follow that room (signaling/module/storedroom). This part ends them if it is deleted.
//
// A seat is kicked when a user who was logged in on it leaves the organisation, and loses its roles when all logins of
// that user end. It need not be occupied. Each node remembers the users whom it has seen, and the room state has those
// who were given a role.
package custody

import (
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/node/audit"
	"github.com/atoll-mesh/atoll/node/part"
	"github.com/atoll-mesh/atoll/node/policy/rights"
	"github.com/atoll-mesh/atoll/node/registry/permit"
	"github.com/atoll-mesh/atoll/node/registry/stored"
	"github.com/atoll-mesh/atoll/signaling/module"
	"github.com/atoll-mesh/atoll/signaling/module/outputs"
	"github.com/atoll-mesh/atoll/signaling/module/recording"
)

// maxHolders bounds what a node remembers of one key. It is twice the size of a room.
const maxHolders = 1000

// Login is the node's login service.
type Login interface {
	permit.Login
	ReadTag(tag, room string) audit.Party
	Epoch(key string) rights.Epoch
	User(person string) *rights.Person
	Remember(*rights.Person)
}

// Registry has the stored rooms.
type Registry interface {
	Get(id string) (stored.Room, bool)
	Knows(id string) bool
	IsComplete() bool
}

// Config is shared by the rooms of a node.
type Config struct {
	Login    Login
	Registry Registry
}

// Parts is a [part.Factory].
func (cfg Config) Parts(r *part.Room) []part.Part {
	if r.IsBreakout {
		return nil
	}
	return []part.Part{
		&seats{Room: r, cfg: cfg, users: make(map[taggedSeat]user)},
		&custody{Room: r, cfg: cfg, watches: make(map[string]*watch)},
	}
}

type custody struct {
	*part.Room
	part.Base
	cfg Config

	watches   map[string]*watch // by the subject of [outputs.FieldMaker]
	occupants part.OccupantsVersion
	isDue     bool // something has changed since the holders were judged
}

// watch has the holders of one key or live stream.
type watch struct {
	of      string   // the key's secret, or the stream's ID
	holders []holder // the maker first
	seen    map[sighting]bool
}

// sighting is what a holder is derived from.
type sighting struct {
	tag                               string
	loggedIn, host, follower, byToken bool
}

// maker is a value of [outputs.FieldMaker].
type maker struct {
	Of string `json:"of"`
	holder
}

var makerCodec = module.JSONCodec[maker]()

const liveStream = string(recording.Stream)

func (c *custody) Phase() part.Phase                { return part.Joining }
func (c *custody) StateChanged(time.Time, []string) { c.survey() }

// RefreshRights implements [part.RightsObserver].
func (c *custody) RefreshRights() { c.isDue = true }

func (c *custody) Tick(now time.Time) {
	if version := c.OccupantsVersion(); version != c.occupants {
		c.occupants = version
		c.survey()
	}
	if !c.isDue || !c.Gate.IsOpen() || !c.Replica.MayWrite() || !c.cfg.Registry.IsComplete() {
		return
	}
	c.isDue = false
	if writes := append(c.noteMakers(), c.withdraw(now)...); len(writes) > 0 {
		c.Effects.ApplyMUC(now, c.MUC.Write(now, writes...))
	}
}

// survey notes the present holders.
func (c *custody) survey() {
	view := c.MUC.View()
	for _, field := range outputs.KeyFields {
		k := field.Get(view.State)
		w := c.follow(field.Key, module.CurrentKey(view.State, field))
		if w.of == "" || k.Room != "" || k.Withheld {
			continue
		}
		c.add(w, func(o module.Role) bool { return o.Nick == k.By })
		c.add(w, func(o module.Role) bool { return o.Moderator && (!o.StandIn || o.Person == k.StandIn) })
	}
	stream := recording.Current(view.State, recording.Stream)
	if w := c.follow(liveStream, stream.ID); stream.IsActive() && len(w.holders) == 0 {
		c.add(w, func(o module.Role) bool { return o.Nick == stream.By })
	}
}

// follow returns the watch of a subject, which begins anew with another key or stream.
func (c *custody) follow(subject, of string) *watch {
	w := c.watches[subject]
	if w == nil || w.of != of {
		w = &watch{of: of, seen: make(map[sighting]bool)}
		c.watches[subject] = w
		c.isDue = true
	}
	if h, ok := c.makerOf(subject); ok && !slices.Contains(w.holders, h) {
		w.holders = slices.Insert(w.holders, 0, h)
		c.isDue = true
	}
	return w
}

func (c *custody) makerOf(subject string) (holder, bool) {
	text := outputs.FieldMaker.Of(subject).Get(c.Replica)
	if text == "" {
		return holder{}, false
	}
	m, ok := makerCodec.Decode(text)
	return m.holder, ok && m.Of == c.watches[subject].of
}

func (c *custody) add(w *watch, holds func(module.Role) bool) {
	for role := range c.MUC.View().Roles {
		if !holds(role) {
			continue
		}
		o, _ := c.MUC.Occupant(role.Nick)
		s := sighting{o.Tag, o.LoggedIn, role.Host, role.Follower, role.ByToken}
		if w.seen[s] || len(w.seen) == maxHolders {
			continue
		}
		if p := c.Roster.ParticipantByJID(o.JID); p != nil && o.LoggedIn {
			c.cfg.Login.Remember(c.cfg.Login.User(p.Person()))
		}
		w.seen[s] = true
		j := c.judge()
		h := j.holderOf(s)
		w.holders = append(w.holders, h)
		c.isDue = c.isDue || len(w.holders) == 1 || j.hasLost(h)
	}
}

func (c *custody) noteMakers() (writes []room.Write) {
	for _, subject := range slices.Sorted(maps.Keys(c.watches)) {
		w := c.watches[subject]
		if _, isNoted := c.makerOf(subject); !isNoted && len(w.holders) > 0 {
			writes = append(writes, outputs.FieldMaker.Of(subject).Set(makerCodec.Encode(maker{w.of, w.holders[0]})))
		}
	}
	return writes
}

// withdraw returns the writes that end what has lost its ground.
func (c *custody) withdraw(now time.Time) (writes []room.Write) {
	view, j := c.MUC.View(), c.judge()
	anyHolder := func(subject string, matches func(holder) bool) bool {
		w := c.watches[subject]
		return w != nil && slices.ContainsFunc(w.holders, matches)
	}
	for _, field := range outputs.KeyFields {
		if anyHolder(field.Key, j.endsKey) || c.isDeleted(field.Get(view.State).Room) {
			writes = append(writes, outputs.ReplaceKey(now, view, field))
		}
	}
	stream := recording.Current(view.State, recording.Stream)
	if stream.IsActive() && anyHolder(liveStream, j.endsStream) {
		writes = append(writes, recording.Field.Of(liveStream).Set(stream.Ended(now, "", "")))
	}
	return writes
}

func (c *custody) isDeleted(id string) bool {
	if id == "" || !c.cfg.Registry.Knows(id) {
		return false
	}
	_, exists := c.cfg.Registry.Get(id)
	return !exists
}

func (c *custody) judge() judge {
	j := judge{login: c.cfg.Login}
	j.subject.Name = nameOf(c.Room)
	used := c.MUC.View().Stored
	if used == nil {
		return j
	}
	if r, ok := c.cfg.Registry.Get(used.ID); ok {
		j.seed = r.SeedStamp()
		if !used.Kept { // that has the roles of the rules
			j.subject.Room = &r
		}
	}
	return j
}

func nameOf(r *part.Room) string {
	name, _, _ := strings.Cut(r.JID, "@")
	return name
}
