package participant

import (
	"net"
	"net/netip"
	"slices"
	"time"

	"github.com/pion/ice/v4"
	"github.com/pion/stun/v4"
)

// As in Chromium.
const (
	receivingTimeout = 2500 * time.Millisecond // a pair that is silent for longer counts as not receiving
	switchingDelay   = time.Second             // for which that must have been so before the uplink moves
)

// path is a candidate pair that can carry the uplink.
type path struct {
	*generation
	pair *ice.CandidatePair // nil for whichever the generation's agent selects

	nomination   uint32 // the highest; 0 if there was none
	nominated    time.Time
	checked      time.Time // by the peer, for the last time
	checkedSince time.Time // without a pause of receivingTimeout
}

func (p *path) write(b []byte) (int, error) {
	if p.pair == nil {
		return p.conn.Write(b)
	}
	return p.pair.Write(b)
}

func (p *path) remote() net.Addr {
	if p.pair == nil {
		return p.conn.RemoteAddr()
	}
	return &net.UDPAddr{IP: net.ParseIP(p.pair.Remote.Address()), Port: p.pair.Remote.Port()}
}

// silent also looks at p.checked, because pion counts a check only after onCheck has seen it.
func (p *path) silent(now time.Time) bool {
	const timeout = receivingTimeout + switchingDelay
	return p.ctx.Err() != nil || p.pair != nil && now.Sub(p.checked) > timeout && now.Sub(p.pair.Remote.LastReceived()) > timeout
}

func (p *path) steady(now time.Time) bool {
	return now.Sub(p.checked) <= receivingTimeout && p.checked.Sub(p.checkedSince) >= switchingDelay
}

// beats is Chromium's order: a pair that receives before one that does not, then the higher nomination of whichever generation.
func (p *path) beats(other *path, now time.Time) bool {
	switch {
	case p.silent(now):
		return false
	case other.silent(now) && (p.steady(now) || p.nomination > 0 && other.ctx.Err() != nil):
		return true
	case p.nomination != other.nomination:
		return p.nomination > other.nomination
	case p.number != other.number:
		return p.nomination > 0 && p.number > other.number
	}
	return p.nominated.After(other.nominated)
}

// nominationOf returns the NOMINATION attribute of a check, else 1 for USE-CANDIDATE, else 0.
func nominationOf(check *stun.Message) uint32 {
	var n ice.NominationAttribute
	if n.GetFrom(check) != nil && check.Contains(stun.AttrUseCandidate) {
		return 1
	}
	return n.Value
}

// onCheck notes a check of the peer, and reports whether its pair carries the uplink now.
func (t *Transport) onCheck(g *generation, pair *ice.CandidatePair, nomination uint32) bool {
	t.pathsMu.Lock()
	defer t.pathsMu.Unlock()
	now := time.Now()
	i := slices.IndexFunc(t.paths, func(p *path) bool { return p.pair == pair })
	if i < 0 {
		i, t.paths = len(t.paths), append(t.paths, &path{generation: g, pair: pair})
	}
	p := t.paths[i]
	if now.Sub(p.checked) > receivingTimeout {
		p.checkedSince = now
	}
	p.checked = now
	if nomination > 0 {
		p.nomination, p.nominated = max(p.nomination, nomination), now
	}
	t.choose(now)
	return t.uplink.Load() == p
}

// onConnected is called when a generation's agent has selected its first pair.
func (t *Transport) onConnected(g *generation) {
	t.pathsMu.Lock()
	defer t.pathsMu.Unlock()
	t.choose(time.Now())
	switch old := t.uplink.Load(); {
	case old == nil:
		t.uplink.Store(&path{generation: g})
	case t.firefox && g.number > old.number:
		t.uplink.Store(&path{generation: g})
		old.end()
	case t.firefox:
		g.end()
	}
}

// choose moves the uplink to the best valid pair. It begins on a nominated one.
func (t *Transport) choose(now time.Time) {
	t.paths = slices.DeleteFunc(t.paths, func(p *path) bool { return p.ctx.Err() != nil })
	best := t.uplink.Load()
	for _, p := range t.paths {
		if p.pair.ResponsesReceived() > 0 && (best == nil && p.nomination > 0 || best != nil && p.beats(best, now)) {
			best = p
		}
	}
	t.uplink.Store(best)
}

// Uplink returns the address that the transport sends to. It is invalid until ICE has connected.
func (t *Transport) Uplink() (to netip.AddrPort) {
	if p := t.uplink.Load(); p != nil {
		if remote := p.remote(); remote != nil {
			to, _ = netip.ParseAddrPort(remote.String())
		}
	}
	return to
}
