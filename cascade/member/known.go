package member

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"maps"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
)

// File lists the known members in the data folder.
const File = "members"

const (
	maxKnownMembers = 64
	absentReserve   = 16 // of those, for members that must be looked for, when the live ones would fill all
	// A member is no longer contacted after knownMemberTTL. The stored times are refreshed after rewriteInterval.
	knownMemberTTL  = 30 * 24 * time.Hour
	rewriteInterval = time.Hour
	fileHeader      = "# members of the cluster that were seen last, written by the node: name, gossip address, when (unix seconds)\n"
)

type knownMember struct {
	name     identity.Name
	addr     netip.AddrPort
	lastSeen time.Time
}

// knownMembers stores the most recently seen members, so that a node can rejoin its cluster after any downtime and without seeds.
type knownMembers struct {
	clock   Clock // may be nil
	mu      sync.Mutex
	seen    map[identity.Name]knownMember
	dirty   bool
	written time.Time
}

// loadKnownMembers reads the stored members. They are optional, so an error is only logged.
func loadKnownMembers(folder Folder, log *slog.Logger) *knownMembers {
	m := &knownMembers{seen: make(map[identity.Name]knownMember)}
	if folder == nil {
		return m
	}
	contents, err := folder.Read(File)
	if errors.Is(err, fs.ErrNotExist) {
		return m
	}
	var all []knownMember
	if err == nil {
		all, err = parseKnownMembers(contents)
	}
	if err != nil {
		log.Warn("cannot read the list of known members", "file", File, "error", err)
	}
	for _, s := range all {
		m.seen[s.name] = s
	}
	return m
}

func parseKnownMembers(contents []byte) ([]knownMember, error) {
	var all []knownMember
	for line := range strings.Lines(string(contents)) {
		line = strings.TrimSpace(line)
		if line == "" || line[0] == '#' {
			continue
		}
		if len(all) == maxKnownMembers {
			return all, fmt.Errorf("more than %d lines", maxKnownMembers)
		}
		fields := strings.Fields(line)
		if len(fields) != 3 {
			return all, fmt.Errorf("line %.64q: want a name, an address and a time", line)
		}
		name, err := identity.ParseName(fields[0])
		if err != nil {
			return all, err
		}
		addr, err := netip.ParseAddrPort(fields[1])
		if err != nil || !usable(addr) {
			return all, fmt.Errorf("line %.64q: invalid node address", line)
		}
		last, err := strconv.ParseUint(fields[2], 10, 40)
		if err != nil {
			return all, fmt.Errorf("line %.64q: invalid time", line)
		}
		all = append(all, knownMember{name, addr, time.Unix(int64(last), 0)})
	}
	return all, nil
}

// observe records the members that are alive.
func (m *knownMembers) observe(now time.Time, members []Member) {
	m.mu.Lock()
	defer m.mu.Unlock()
	before, alive := maps.Clone(m.seen), 0
	at := make(map[netip.AddrPort]identity.Name)
	for _, one := range members {
		if one.State != Alive {
			continue
		}
		at[one.Addr] = one.Name
		if !one.Self {
			alive++
			m.seen[one.Name] = knownMember{one.Name, one.Addr, now}
		}
	}
	for name, s := range m.seen {
		isOld := now.Sub(s.lastSeen) > knownMemberTTL && (m.clock == nil || m.clock.IsOlder(s.lastSeen, knownMemberTTL))
		if holder, taken := at[s.addr]; taken && holder != name || isOld {
			delete(m.seen, name)
		}
	}
	m.trim(alive)
	same := maps.EqualFunc(before, m.seen, func(a, b knownMember) bool { return a.addr == b.addr })
	m.dirty = m.dirty || !same || alive > 0 && now.Sub(m.written) > rewriteInterval
}

// trim keeps the members that were seen last, of which so many are alive.
func (m *knownMembers) trim(alive int) {
	kept := m.sorted()
	if absent := len(kept) - alive; alive >= maxKnownMembers && absent > 0 {
		kept = slices.Delete(kept, maxKnownMembers-min(absent, absentReserve), alive)
	}
	clear(m.seen)
	for _, s := range kept[:min(len(kept), maxKnownMembers)] {
		m.seen[s.name] = s
	}
}

// sorted returns the members, most recently seen first.
func (m *knownMembers) sorted() []knownMember {
	all := make([]knownMember, 0, len(m.seen))
	for _, s := range m.seen {
		all = append(all, s)
	}
	slices.SortFunc(all, func(a, b knownMember) int {
		if c := b.lastSeen.Compare(a.lastSeen); c != 0 {
			return c
		}
		return cmp.Compare(a.name, b.name)
	})
	return all
}

// addrs returns the members' addresses, most recently seen first.
func (m *knownMembers) addrs() []netip.AddrPort {
	m.mu.Lock()
	defer m.mu.Unlock()
	var all []netip.AddrPort
	for _, s := range m.sorted() {
		all = append(all, s.addr)
	}
	return all
}

func (m *knownMembers) members() (all []Member) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, s := range m.sorted() {
		all = append(all, Member{Name: s.name, Addr: s.addr})
	}
	return all
}

// Known returns the names and addresses of the stored members.
func (l *List) Known() []Member { return l.known.members() }

// Forget stops looking for a stored member.
func (l *List) Forget(name identity.Name) {
	l.known.mu.Lock()
	defer l.known.mu.Unlock()
	_, isKnown := l.known.seen[name]
	l.known.dirty = l.known.dirty || isKnown
	delete(l.known.seen, name)
}

// save writes the file if it has changed.
func (m *knownMembers) save(now time.Time, folder Folder, log *slog.Logger) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if folder == nil || !m.dirty {
		return
	}
	b := bytes.NewBufferString(fileHeader)
	for _, s := range m.sorted() {
		fmt.Fprintf(b, "%s %s %d\n", s.name, s.addr, s.lastSeen.Unix())
	}
	if err := folder.Write(File, b.Bytes()); err != nil {
		log.Warn("cannot save the list of known members", "file", File, "error", err)
	}
	m.dirty = false
	m.written = now
}
