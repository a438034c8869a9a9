package recordings

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/node/mesh/table"
	"github.com/atoll-mesh/atoll/node/policy/rights"
	"github.com/atoll-mesh/atoll/node/registry/permit"
	"github.com/atoll-mesh/atoll/node/registry/stored"
)

const (
	// operatorsPass is the holder that tells the operator from those who got a link of the operator.
	operatorsPass = "0000000000000001"
	// maxHolders is per maker. A link beyond it counts as the owner's, which gains its maker nothing that a download
	// would not.
	maxHolders = 256
	// holderMargin spares a write for each further link of a holder, and covers the difference of clocks.
	holderMargin = 24 * time.Hour
)

// maker is what the links of one holder depend on.
type maker struct {
	rights.Ref
	Needs rank `json:"n,omitempty"`
	// Session is the [rights.Person.Mark] with which a pass ends.
	Session string `json:"s,omitempty"`
	// Room and HostKey name the host key with which the links end, as in [hostKeyOf].
	Room    string `json:"r,omitempty"`
	HostKey int64  `json:"h,omitempty"`
	// Source is the holder of the link for which a user got this pass. It counts if Needs is rankUser.
	Source string `json:"l,omitempty"`
	Until  int64  `json:"z"` // Unix seconds
	// IsRevoked says that the archive was told to revoke the holder.
	IsRevoked bool `json:"x,omitempty"`
}

func mergeMakers(older, newer maker) maker {
	newer.Until = max(older.Until, newer.Until)
	newer.IsRevoked = older.IsRevoked || newer.IsRevoked
	return newer
}

// ledger is the record of a person or of a room's host key. One record for each link would stay for the table's
// horizon after that has expired.
type ledger struct {
	Holders map[string]maker `json:"h"`
	Written int64            `json:"t"` // Unix seconds
}

var ledgerSpec = table.Spec[ledger]{
	Name: "recording-link", Budget: 64 << 20, Merge: mergeLedgers, IsExpired: ledger.isExpired,
}

// ledgerKey is a digest, because a person's key may be longer than the table's.
func ledgerKey(personOrRoom string) string {
	sum := sha256.Sum256([]byte(personOrRoom))
	return hex.EncodeToString(sum[:12])
}

func (l ledger) holders() []string { return slices.Sorted(maps.Keys(l.Holders)) }

func (l ledger) isExpired(before time.Time) bool {
	return !slices.ContainsFunc(l.holders(), func(h string) bool { return l.Holders[h].Until >= before.Unix() })
}

func mergeLedgers(older, newer ledger) ledger {
	merged := ledger{Holders: make(map[string]maker), Written: newer.Written}
	maps.Copy(merged.Holders, older.Holders)
	maps.DeleteFunc(merged.Holders, func(_ string, m maker) bool { return m.Until < newer.Written })
	for holder, m := range newer.Holders {
		merged.Holders[holder] = mergeMakers(older.Holders[holder], m)
	}
	worth := func(holder string) int64 {
		if merged.Holders[holder].Needs == rankOwner { // which a link without a maker needs too
			return 0
		}
		return merged.Holders[holder].Until
	}
	holders := merged.holders()
	slices.SortStableFunc(holders, func(a, b string) int { return cmp.Compare(worth(b), worth(a)) })
	for _, holder := range holders[min(len(holders), maxHolders):] {
		delete(merged.Holders, holder)
	}
	return merged
}

func (o *Owners) makerOf(holder string) (maker, bool) {
	if m, ok := o.pendingMakers.get(holder); ok {
		return m, true
	}
	for _, l := range o.holders.Find(holder, "") {
		return l.Holders[holder], true
	}
	return maker{}, false
}

// SourceOf implements that of node/record/archive's Config.
func (o *Owners) SourceOf(holder string) string {
	m, _ := o.makerOf(holder)
	return cmp.Or(m.Source, holder)
}

// newHolder returns a holder that does not reveal its maker, or "" if that is nobody. Equal arguments but for expires
// give the same one at this node.
func (o *Owners) newHolder(m maker, purpose string, expires time.Time) string {
	if m.Key == "" && m.Room == "" {
		return ""
	}
	sum := sha256.Sum256(fmt.Appendf(nil, "%s %#v %s", o.salt, m, purpose))
	holder := hex.EncodeToString(sum[:8])
	o.noteMaker(holder, m, expires)
	return holder
}

// NoteLink says that a participant has got a link in a meeting: a user, the holder of a host key, or both. roomID is
// the meeting's stored room, or "". NoteLink never blocks.
func (o *Owners) NoteLink(holder, name, roomID, hostKey string, user *rights.Person, expires time.Time) {
	room := o.roomOf(ownership{Room: roomID})
	m := maker{Ref: o.remember(user)}
	m.Needs = min(o.rankOf(permit.Caller{User: user}, o.subjectOf(ownership{}, room, name)), rankCoHost)
	if m.Needs < rankCoHost && room != nil && room.IsHostKey(hostKey) {
		m.Room = room.ID
		m.HostKey = hostKeyOf(*room)
	}
	isByClaim := m.Needs == rankModerator && user != nil && user.Moderates != nil // the next token may differ
	if isByClaim || m.Needs < rankParticipant {
		m.Needs = rankParticipant
	}
	if m.Key != "" || m.Room != "" {
		o.noteMaker(holder, m, expires)
	}
}

func (o *Owners) noteMaker(holder string, m maker, expires time.Time) {
	known, _ := o.makerOf(holder)
	if mergeMakers(known, m) == known && known.Until >= expires.Add(holderMargin/2).Unix() {
		return
	}
	m.Until = expires.Add(holderMargin).Unix()
	o.pendingMakers.add(holder, m, mergeMakers)
	signal(o.due)
}

func (o *Owners) saveMakers(makers map[string]maker) error {
	ledgers := make(map[string]ledger)
	for holder, m := range makers {
		key := ledgerKey(cmp.Or(m.Key, m.Room))
		if ledgers[key].Holders == nil {
			ledgers[key] = ledger{Holders: make(map[string]maker), Written: time.Now().Unix()}
		}
		ledgers[key].Holders[holder] = m
	}
	return o.ledgers.PutAll(ledgers)
}

// hostKeyOf returns what stands for the room's current host key in a link that ends with it.
func hostKeyOf(room stored.Room) int64 { return room.Host + 1 }

// Mentions reports whether a recording or a link belongs to a key.
func (o *Owners) Mentions(key string) bool {
	_, hasLinks := o.ledgers.Get(ledgerKey(key))
	return hasLinks || o.index.Count(termUser+rights.Fold(key), 1) > 0
}
