package room

import (
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"
)

// kickTTL is how long a kick is kept in the room state.
const kickTTL = 10 * time.Minute

// Kick is the value of an endpoint's [FieldKick]. It ends the endpoint's occupancies that joined up to its time.
type Kick struct {
	At     Time
	Actor  EndpointID // "" when no occupant is named
	Reason string
}

// Value encodes the kick as the value of its field.
func (k Kick) Value() string { return fmt.Sprintf("%d %s %s", uint64(k.At), k.Actor, k.Reason) }

// ParseKick decodes the value of a [FieldKick].
func ParseKick(value string) (Kick, error) {
	at, rest, ok := strings.Cut(value, " ")
	actor, reason, ok2 := strings.Cut(rest, " ")
	if !ok || !ok2 {
		return Kick{}, errors.New("kick: want a time, an endpoint and a reason")
	}
	stamp, err := strconv.ParseUint(at, 10, 64)
	if err != nil {
		return Kick{}, fmt.Errorf("kick: time: %w", err)
	}
	if actor != "" {
		if _, err := ParseEndpointID(actor); err != nil {
			return Kick{}, fmt.Errorf("kick: actor: %w", err)
		}
	}
	return Kick{Time(stamp), EndpointID(actor), reason}, nil
}

// kickOf returns the kick that ended the occupancy o.
func (h *store) kickOf(o Occupant) (Removal, bool) {
	for _, k := range h.registers[FieldKick.Key+string(o.Endpoint)] {
		if kick, err := ParseKick(k.Value); err == nil && o.Joined <= kick.At {
			return Removal{o.Endpoint, Kicked, kick.Actor, kick.Reason}, true
		}
	}
	return Removal{}, false
}

// applyKicks resolves the endpoints whose kick fields are among the changed keys.
func (r *Replica) applyKicks(keys []string) {
	for _, key := range keys {
		id, ok := FieldKick.Subject(key)
		if !ok {
			continue
		}
		for _, g := range r.store.registers[key] {
			if kick, err := ParseKick(g.Value); err == nil {
				r.observeTime(kick.At)
				if r.nextKickExpiry.IsZero() {
					r.nextKickExpiry = kick.At.Clock().Add(kickTTL)
				}
			}
		}
		if r.view.entries[EndpointID(id)] != nil {
			r.view.resolve(EndpointID(id), Removal{})
		}
	}
}

// expireKicks removes the kicks that are older than kickTTL, if this node is the sequencer, and schedules the next
// expiry.
func (r *Replica) expireKicks(now time.Time) {
	r.nextKickExpiry = time.Time{}
	if !r.isSequencer() {
		return
	}
	var old []Write
	for key, registers := range r.store.registers {
		if !strings.HasPrefix(key, FieldKick.Key) {
			continue
		}
		var last Time
		for _, g := range registers {
			if kick, err := ParseKick(g.Value); err == nil {
				last = max(last, kick.At)
			}
		}
		if due := last.Clock().Add(kickTTL); !due.After(now) {
			old = append(old, Write{Key: key})
		} else if r.nextKickExpiry.IsZero() || due.Before(r.nextKickExpiry) {
			r.nextKickExpiry = due
		}
	}
	old = sortedWrites(old)
	if len(old) > 0 {
		if len(old) > maxWrites {
			old = old[:maxWrites]
			r.nextKickExpiry = now
		}
		r.write(old)
	}
}
