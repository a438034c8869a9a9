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
	maxMembers   = 1024 // including those that left or died
	maxClockSkew = time.Minute
	entryTTL     = 30 * time.Minute // of a dead member; memberlist has dropped its own entry by then
	viewTTL      = time.Second      // members also expire without an event
)

var errStale = errors.New("newer metadata is known")

// table holds the state of every member. Memberlist calls it under its own lock, so its methods hold mu briefly and call nothing.
type table struct {
	key        identity.Key
	self       identity.Name
	admission  Admission // may be nil
	problems   *problemLog
	changed    chan struct{}
	reannounce chan struct{}

	mu              sync.Mutex
	generation      uint64
	generationStart time.Time
	own             record
	signed          []byte
	members         map[identity.Name]*entry
	owners          map[netip.AddrPort]identity.Name // of addresses that several members claim
	duplicate       netip.AddrPort                   // where a copy of this node's key was last seen
	duplicateSeen   time.Time
	strangers       map[identity.Name]stranger
	expelled        bool     // memberlist still lists a stranger
	viewed          []Member // nil after a change
	viewedAt        time.Time
}

// entry is one other member.
type entry struct {
	record
	raw        []byte
	alive      bool // according to memberlist
	generation uint64
	since      time.Time
	// node belongs to memberlist. It is written only in callbacks, which hold memberlist's lock.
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

func newTable(key identity.Key, addr netip.AddrPort, meta Meta, problems *problemLog) (*table, error) {
	now := uint64(time.Now().UnixMilli())
	if meta.Started == 0 {
		meta.Started = now
	}
	t := &table{
		key: key, self: key.Name(), problems: problems, changed: make(chan struct{}, 1),
		members: make(map[identity.Name]*entry), owners: make(map[netip.AddrPort]identity.Name),
		strangers: make(map[identity.Name]stranger),
	}
	return t, t.sign(record{name: t.self, addr: addr, boot: now, meta: meta})
}

// sign timestamps and signs the node's metadata.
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
	t.own = r
	t.signed = signed
	t.markChanged()
	return nil
}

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

// move changes the node's address and metadata.
func (t *table) move(addr netip.AddrPort, m Meta) error {
	t.mu.Lock()
	defer t.mu.Unlock()
	r := t.own
	m.Started = r.meta.Started
	r.addr = addr
	r.meta = m
	return t.sign(r)
}

func (t *table) addr() netip.AddrPort {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.own.addr
}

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
	_ = t.sign(r) // the record was valid before
}

func (t *table) metadata() []byte {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.signed
}

// notifyAlive validates each alive message for memberlist, and rejects those without a valid signature.
func (t *table) notifyAlive(gen uint64, node *memberlist.Node) error {
	t.mu.Lock()
	defer t.mu.Unlock()
	if gen != t.generation {
		return errOldGeneration
	}
	err := t.admit(node, time.Now())
	if err != nil && !errors.Is(err, errStale) && !errors.Is(err, errNotAdmitted) {
		t.problems.report(refusedMember, "peer", node.Name, "addr", node.Address(), "error", err)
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
		return nil // whatever the message's address, only the signed one is used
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
	if err := t.screen(r, now); err != nil {
		return err
	}
	switch {
	case e == nil && len(t.members) >= maxMembers:
		return fmt.Errorf("the cluster has reached its limit of %d members", maxMembers)
	case e == nil:
		return nil // NotifyJoin follows
	case r.newer(e.record):
		// Memberlist would reject a new address for a known name, and ignore metadata with a lower incarnation than it has seen. The signed
		// record is authoritative, so memberlist's entry is corrected in place.
		e.record = r
		e.raw = bytes.Clone(node.Meta)
		if e.generation == t.generation {
			e.node.Addr = slices.Clone(node.Addr)
			e.node.Port = node.Port
			e.node.Meta = e.raw
		}
		t.markChanged()
	case e.state() == Alive:
		return errStale
	}
	return nil
}

// admitSelf handles metadata under this node's name that differs from the current one.
func (t *table) admitSelf(r record) {
	switch {
	case r.addr != t.own.addr && r.boot > t.own.boot:
		t.duplicate = r.addr
		t.duplicateSeen = time.Now()
		t.problems.report(duplicateKey, "addr", r.addr)
	case r.addr != t.own.addr: // from before a move; the next state exchange shows which incarnation to exceed
	case r.newer(t.own):
		own := t.own
		own.boot = max(own.boot, r.boot+1)
		if t.sign(own) == nil {
			signal(t.reannounce)
		}
	}
}

// duplicateAddr returns where a copy of the key was seen recently. Push/pulls keep reporting it.
func (t *table) duplicateAddr(now time.Time) netip.AddrPort {
	t.mu.Lock()
	defer t.mu.Unlock()
	if now.Sub(t.duplicateSeen) > 6*syncInterval {
		return netip.AddrPort{}
	}
	return t.duplicate
}

// handleLeave handles the metadata that a leaving node sends directly. It does not touch memberlist's entry, whose lock is not held.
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
		t.problems.report(refusedMember, "error", err)
	case e != nil && r.leaving && r.addr == e.addr && r.newer(e.record):
		e.record = r
		e.raw = bytes.Clone(b)
		t.markChanged()
	}
}

// notifyJoin is called when a node joins or rejoins.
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
	if e := t.members[r.name]; e != nil && e.alive && e.generation != gen { // it was a member before this node moved
		since = e.since
	}
	t.members[r.name] = &entry{record: r, raw: raw, alive: true, generation: gen, since: since, node: node}
	if t.admission != nil {
		t.admission.OnJoin()
	}
	t.markChanged()
}

// notifyLeave is called when a node has left or died.
func (t *table) notifyLeave(gen uint64, node *memberlist.Node) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if e := t.members[identity.Name(node.Name)]; e != nil && gen == t.generation {
		e.alive = false
		e.since = time.Now()
	}
	t.markChanged()
}

// markChanged is called with the lock held.
func (t *table) markChanged() {
	t.viewed = nil
	signal(t.changed)
}

// view returns all members, sorted by name.
func (t *table) view(now time.Time) []Member {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.viewed == nil || now.Sub(t.viewedAt) > viewTTL {
		t.viewed = t.buildView(now)
		t.viewedAt = now
	}
	return slices.Clone(t.viewed)
}

func (t *table) buildView(now time.Time) []Member {
	self := Member{Name: t.self, Addr: t.own.addr, Founding: t.own.founding, Meta: t.own.meta, Self: true}
	if t.own.leaving {
		self.State = Left
	}
	all := make([]Member, 0, 1+len(t.members))
	for _, e := range t.members {
		if e.alive && e.generation != t.generation && now.Sub(t.generationStart) > rejoinGrace {
			e.alive = false
			e.since = now
		}
	}
	occupants := t.occupants()
	for _, name := range slices.Sorted(maps.Keys(t.members)) {
		e := t.members[name]
		switch age := now.Sub(e.since); {
		case e.alive:
		case age > entryTTL:
			delete(t.members, name)
			continue
		case age > deadRetention:
			continue
		}
		m := Member{Name: name, Addr: e.addr, Founding: e.founding, Meta: e.meta, State: e.state()}
		if m.State == Alive && occupants[e.addr] != e {
			m.State = Dead
		}
		all = append(all, m)
	}
	i, _ := slices.BinarySearchFunc(all, self, byName)
	return slices.Insert(all, i, self)
}

func byName(a, b Member) int { return strings.Compare(string(a.Name), string(b.Name)) }

// occupants returns the member at each address. Of several, it picks the one that answered a ping there, or else the one that has been
// known longest.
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

// conflicts returns the live members, newest first, for each address that several of them claim, except this node's own.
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

// setOwners records which member answers at each contested address.
func (t *table) setOwners(owners map[netip.AddrPort]identity.Name) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if maps.Equal(owners, t.owners) {
		return
	}
	t.owners = owners
	t.markChanged()
}

func addrOf(node *memberlist.Node) netip.AddrPort {
	ip, _ := netip.AddrFromSlice(node.Addr)
	return netip.AddrPortFrom(ip.Unmap(), node.Port)
}

// compatible reports whether a node uses the memberlist versions that all Atoll nodes use.
func compatible(node *memberlist.Node) bool {
	return node.PMin <= memberlist.ProtocolVersion2Compatible && memberlist.ProtocolVersion2Compatible <= node.PMax &&
		node.PCur == memberlist.ProtocolVersion2Compatible && node.DMin == 0 && node.DMax == 0 && node.DCur == 0
}
