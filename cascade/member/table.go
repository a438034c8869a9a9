package member

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/hashicorp/memberlist"

	"github.com/atoll-mesh/atoll/cascade/identity"
)

const (
	maxMembers   = 1024             // members, also those who left or died
	maxClockSkew = time.Minute      // how far a member's clock may be
	entryTTL     = 30 * time.Minute // after which a dead member's entry goes; memberlist's is gone by then
)

var errStale = errors.New("newer metadata is known")

// table is what is known of every member. Memberlist calls it under its own lock, so its methods take mu for a moment and
// call nothing.
type table struct {
	key        identity.Key
	self       identity.Name
	problems   *complaints
	changed    chan struct{}
	reannounce chan struct{}

	mu              sync.Mutex
	generation      uint64
	generationStart time.Time // when the era did
	own             record
	signed          []byte
	members         map[identity.Name]*entry
	owners          map[netip.AddrPort]identity.Name // of addresses that several members have
	duplicate       netip.AddrPort                   // where a copy of the key was heard of last
	duplicateSeen   time.Time                        // when
}

// entry is one other member.
type entry struct {
	record
	raw        []byte
	alive      bool // for memberlist
	generation uint64
	since      time.Time
	// node is memberlist's own. It is written under memberlist's lock: that is, in callbacks.
	node *memberlist.Node
}

func (e *entry) state() State {
	switch {
	case e.leaving:
		return Left
	case e.alive:
		return Alive
	}
	return Dead
}

func newTable(key identity.Key, addr netip.AddrPort, meta Meta, problems *complaints) (*table, error) {
	now := uint64(time.Now().UnixMilli())
	if meta.Started == 0 {
		meta.Started = now
	}
	t := &table{
		key: key, self: key.Name(), problems: problems, changed: make(chan struct{}, 1),
		members: make(map[identity.Name]*entry), owners: make(map[netip.AddrPort]identity.Name),
	}
	return t, t.sign(record{name: t.self, addr: addr, boot: now, meta: meta})
}

// sign signs what the node says of itself.
func (t *table) sign(r record) error {
	r.issued = max(uint64(time.Now().UnixMilli()), t.own.issued+1, r.boot)
	r.meta.Link = slices.Clone(r.meta.Link)
	for i, a := range r.meta.Link {
		if a.Addr().IsUnspecified() {
			r.meta.Link[i] = netip.AddrPortFrom(r.addr.Addr(), a.Port())
		}
	}
	signed, err := r.sign(t.key)
	if err != nil {
		return err
	}
	t.own, t.signed = r, signed
	signal(t.changed)
	return nil
}

// setMeta changes what the node says of itself.
func (t *table) setMeta(m Meta) error {
	t.mu.Lock()
	defer t.mu.Unlock()
	r := t.own
	if m.Started == 0 {
		m.Started = r.meta.Started
	}
	r.meta = m
	return t.sign(r)
}

// move has the node be at another address, and say so.
func (t *table) move(addr netip.AddrPort, m Meta) error {
	t.mu.Lock()
	defer t.mu.Unlock()
	r := t.own
	m.Started = r.meta.Started
	r.addr, r.meta = addr, m
	return t.sign(r)
}

func (t *table) addr() netip.AddrPort {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.own.addr
}

// nextGeneration begins an era.
func (t *table) nextGeneration(now time.Time) (number uint64, addr netip.AddrPort) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.generation++
	t.generationStart = now
	return t.generation, t.own.addr
}

func (t *table) currentGeneration() uint64 {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.generation
}

func (t *table) leave() {
	t.mu.Lock()
	defer t.mu.Unlock()
	r := t.own
	r.leaving = true
	_ = t.sign(r) // what was valid stays valid
}

func (t *table) metadata() []byte {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.signed
}

// notifyAlive is asked by memberlist about every message that somebody is alive. It refuses what is not signed.
func (t *table) notifyAlive(gen uint64, node *memberlist.Node) error {
	t.mu.Lock()
	defer t.mu.Unlock()
	if gen != t.generation {
		return errOldGeneration
	}
	err := t.admit(node, time.Now())
	if err != nil && !errors.Is(err, errStale) {
		t.problems.say(refusedMember, "peer", node.Name, "addr", node.Address(), "error", err)
	}
	return err
}

func (t *table) admit(node *memberlist.Node, now time.Time) error {
	addr := addrOf(node)
	e := t.members[identity.Name(node.Name)]
	if e != nil && e.addr == addr && bytes.Equal(e.raw, node.Meta) {
		return nil
	}
	if !compatible(node) {
		return fmt.Errorf("incompatible gossip versions: protocol %d-%d (%d), delegate %d-%d (%d)",
			node.PMin, node.PMax, node.PCur, node.DMin, node.DMax, node.DCur)
	}
	if node.Name == string(t.self) && bytes.Equal(node.Meta, t.signed) {
		return nil // whatever the address: nothing but the signed one comes from it
	}
	name, err := identity.ParseName(node.Name)
	if err != nil {
		return err
	}
	r, err := verifyRecord(name, node.Meta)
	switch {
	case err != nil:
		return err
	case r.addr != addr:
		return fmt.Errorf("metadata is signed for a different address: %v", r.addr)
	}
	if limit := uint64(now.Add(maxClockSkew).UnixMilli()); r.boot > limit || r.issued > limit {
		return fmt.Errorf("the member's clock is ahead by %v", time.UnixMilli(int64(r.issued)).Sub(now).Round(time.Second))
	}
	if name == t.self {
		t.admitSelf(r)
		return nil
	}
	switch {
	case e == nil && len(t.members) >= maxMembers:
		return fmt.Errorf("the cluster has reached its limit of %d members", maxMembers)
	case e == nil:
		return nil // NotifyJoin follows
	case r.newer(e.record):
		// Memberlist would refuse another address for a name it knows, and would not take metadata that comes with an incarnation
		// below the one it has seen. The signature says what is true, so its entry is corrected in place.
		e.record, e.raw = r, bytes.Clone(node.Meta)
		if e.generation == t.generation {
			e.node.Addr, e.node.Port, e.node.Meta = slices.Clone(node.Addr), node.Port, e.raw
		}
		signal(t.changed)
	case e.state() == Alive:
		return errStale
	}
	return nil
}

// admitSelf takes what others have of this node and is not what it says now.
func (t *table) admitSelf(r record) {
	switch {
	case r.addr != t.own.addr && r.boot > t.own.boot:
		t.duplicate, t.duplicateSeen = r.addr, time.Now()
		t.problems.say(copiedKey, "addr", r.addr)
	case r.addr != t.own.addr: // of before it moved; the exchange with a member that follows tells this one what to outdo
	case r.newer(t.own):
		own := t.own
		own.boot = max(own.boot, r.boot+1)
		if t.sign(own) == nil {
			signal(t.reannounce)
		}
	}
}

// duplicateAddr returns where a node with a copy of the key was heard of lately: push/pulls tell of it again and again.
func (t *table) duplicateAddr(now time.Time) netip.AddrPort {
	t.mu.Lock()
	defer t.mu.Unlock()
	if now.Sub(t.duplicateSeen) > 6*syncInterval {
		return netip.AddrPort{}
	}
	return t.duplicate
}

// handleLeave takes metadata that a node sent itself, to say that it leaves. Memberlist's own entry is not touched: it is not
// locked here.
func (t *table) handleLeave(b []byte) {
	t.mu.Lock()
	defer t.mu.Unlock()
	name, err := signer(b)
	e := t.members[name]
	if err == nil && e != nil && bytes.Equal(e.raw, b) {
		return
	}
	var r record
	if err == nil {
		r, err = verifyRecord(name, b)
	}
	switch {
	case err != nil:
		t.problems.say(refusedMember, "error", err)
	case e != nil && r.leaving && r.addr == e.addr && r.newer(e.record):
		e.record, e.raw = r, bytes.Clone(b)
		signal(t.changed)
	}
}

// notifyJoin is told of a node that is there, again or for the first time.
func (t *table) notifyJoin(gen uint64, node *memberlist.Node) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if node.Name == string(t.self) || gen != t.generation {
		return
	}
	raw := bytes.Clone(node.Meta)
	r, err := parseRecord(raw) // its signature has just been checked
	if err != nil {
		return
	}
	r.name = identity.Name(node.Name)
	since := time.Now()
	if e := t.members[r.name]; e != nil && e.alive && e.generation != gen { // it was there before the node moved
		since = e.since
	}
	t.members[r.name] = &entry{record: r, raw: raw, alive: true, generation: gen, since: since, node: node}
	signal(t.changed)
}

// notifyLeave is told of a node that is gone.
func (t *table) notifyLeave(gen uint64, node *memberlist.Node) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if e := t.members[identity.Name(node.Name)]; e != nil && gen == t.generation {
		e.alive, e.since = false, time.Now()
	}
	signal(t.changed)
}

// view returns all members by name.
func (t *table) view(now time.Time) []Member {
	t.mu.Lock()
	defer t.mu.Unlock()
	self := Member{Name: t.self, Addr: t.own.addr, Meta: t.own.meta, Self: true}
	if t.own.leaving {
		self.State = Left
	}
	all := []Member{self}
	for _, e := range t.members {
		if e.alive && e.generation != t.generation && now.Sub(t.generationStart) > rejoinGrace {
			e.alive, e.since = false, now
		}
	}
	occupants := t.occupants()
	for name, e := range t.members {
		switch age := now.Sub(e.since); {
		case e.alive:
		case age > entryTTL:
			delete(t.members, name)
			continue
		case age > deadRetention:
			continue
		}
		m := Member{Name: name, Addr: e.addr, Meta: e.meta, State: e.state()}
		if m.State == Alive && occupants[e.addr] != e {
			m.State = Dead
		}
		all = append(all, m)
	}
	slices.SortFunc(all, byName)
	return all
}

func byName(a, b Member) int { return strings.Compare(string(a.Name), string(b.Name)) }

// occupants returns who is taken to be at each address: of several members the one that answered there, else the one that is
// longest known to be there.
func (t *table) occupants() map[netip.AddrPort]*entry {
	at := make(map[netip.AddrPort]*entry, len(t.members))
	for _, e := range t.members {
		if e.state() != Alive || e.addr == t.own.addr {
			continue
		}
		if other := at[e.addr]; other == nil || t.prefers(e, other) {
			at[e.addr] = e
		}
	}
	return at
}

func (t *table) prefers(e, other *entry) bool {
	switch owner := t.owners[e.addr]; {
	case owner == e.name:
		return true
	case owner == other.name:
		return false
	}
	if c := e.since.Compare(other.since); c != 0 {
		return c < 0
	}
	return e.name < other.name
}

// conflicts returns for every address that several living members have their names, the newest first. At the node's own
// address is nobody else.
func (t *table) conflicts() map[netip.AddrPort][]identity.Name {
	t.mu.Lock()
	defer t.mu.Unlock()
	byAddr := make(map[netip.AddrPort][]*entry)
	for _, e := range t.members {
		if e.state() == Alive {
			byAddr[e.addr] = append(byAddr[e.addr], e)
		}
	}
	conflicts := make(map[netip.AddrPort][]identity.Name)
	for addr, all := range byAddr {
		if len(all) < 2 || addr == t.own.addr {
			continue
		}
		slices.SortFunc(all, func(a, b *entry) int {
			switch {
			case a.newer(b.record):
				return -1
			case b.newer(a.record):
				return 1
			}
			return strings.Compare(string(a.name), string(b.name))
		})
		for _, e := range all {
			conflicts[addr] = append(conflicts[addr], e.name)
		}
	}
	return conflicts
}

// setOwners says who answers at the addresses that several members have.
func (t *table) setOwners(owners map[netip.AddrPort]identity.Name) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if maps.Equal(owners, t.owners) {
		return
	}
	t.owners = owners
	signal(t.changed)
}

func addrOf(node *memberlist.Node) netip.AddrPort {
	ip, _ := netip.AddrFromSlice(node.Addr)
	return netip.AddrPortFrom(ip.Unmap(), node.Port)
}

// compatible reports whether a node's versions are those of every Atoll node.
func compatible(node *memberlist.Node) bool {
	return node.PMin <= memberlist.ProtocolVersion2Compatible && memberlist.ProtocolVersion2Compatible <= node.PMax &&
		node.PCur == memberlist.ProtocolVersion2Compatible && node.DMin == 0 && node.DMax == 0 && node.DCur == 0
}
