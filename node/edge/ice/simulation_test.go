package ice

import (
	"math/rand/v2"
	"net/netip"
	"slices"
	"testing"
	"time"
)

// world is two agents and the network between them, in virtual time.
type world struct {
	t           testing.TB
	now         time.Time
	random      *rand.Rand
	server      *Agent
	client      *Agent
	delay       time.Duration
	loss        float64
	nat         func(client netip.AddrPort) netip.AddrPort // maps a client address to what the server sees; the zero value blocks it
	inFlight    []delayedDatagram
	events      []Event // of the server
	nominations int     // nominating checks from the server
	sent        int     // datagrams from the server
}

type delayedDatagram struct {
	at       time.Time
	toServer bool
	pair     CandidatePair // as the receiver sees it
	data     []byte
}

var (
	serverAddr  = netip.MustParseAddrPort("192.0.2.1:10000")
	clientAddr  = netip.MustParseAddrPort("198.51.100.7:50000")
	clientAddr2 = netip.MustParseAddrPort("203.0.113.9:50001")
	serverCreds = Credentials{"serverufrag", "serverpasswordserverpassword"}
	clientCreds = Credentials{"clientufrag", "clientpasswordclientpassword"}
)

func newWorld(t testing.TB, seed uint64) *world {
	w := &world{t: t, now: time.Unix(1_700_000_000, 0), random: rand.New(rand.NewPCG(seed, 1)), delay: 20 * time.Millisecond}
	w.nat = func(a netip.AddrPort) netip.AddrPort { return a }
	w.server = NewAgent(Config{Local: serverCreds, Mode: Mode{Answer: true, Check: true, Nominate: true, Send: true}, Random: w.random.Uint64})
	w.client = NewAgent(Config{Local: clientCreds, Mode: Mode{Answer: true, Check: true, Send: true}, Random: w.random.Uint64})
	w.client.controlled = true
	w.client.SetRemote(w.now, serverCreds)
	return w
}

// gather makes the client check the server from one of its addresses.
func (w *world) gather(from netip.AddrPort) {
	w.client.addPair(w.now, CandidatePair{serverAddr, from.Addr()}, serverCreds.Ufrag)
	w.client.Drain()
}

func (w *world) clientAddr(local netip.Addr) netip.AddrPort {
	if local == clientAddr2.Addr() {
		return clientAddr2
	}
	return clientAddr
}

// pump moves the agents' outgoing datagrams into the network.
func (w *world) pump() {
	datagrams, events := w.server.Drain()
	w.events = append(w.events, events...)
	for _, d := range datagrams {
		w.sent++
		if d.Data[1] == 1 && nominates(d.Data) {
			w.nominations++
		}
		for _, a := range []netip.AddrPort{clientAddr, clientAddr2} {
			if w.nat(a) == d.Pair.Remote {
				w.transmit(false, CandidatePair{serverAddr, a.Addr()}, d.Data)
			}
		}
	}
	datagrams, _ = w.client.Drain()
	for _, d := range datagrams {
		if seen := w.nat(w.clientAddr(d.Pair.Local)); seen.IsValid() {
			w.transmit(true, CandidatePair{seen, serverAddr.Addr()}, d.Data)
		}
	}
}

func (w *world) transmit(toServer bool, at CandidatePair, data []byte) {
	if w.random.Float64() < w.loss {
		return
	}
	w.inFlight = append(w.inFlight, delayedDatagram{w.now.Add(w.delay), toServer, at, slices.Clone(data)})
}

// run advances the simulation by d, or until done returns true.
func (w *world) run(d time.Duration, done func() bool) bool {
	end := w.now.Add(d)
	for !w.now.After(end) {
		w.pump()
		if done != nil && done() {
			return true
		}
		next := end.Add(1)
		for _, t := range []time.Time{w.server.Next(), w.client.Next()} {
			if !t.IsZero() && t.Before(next) {
				next = t
			}
		}
		for _, f := range w.inFlight {
			if f.at.Before(next) {
				next = f.at
			}
		}
		if !next.After(w.now) {
			next = w.now.Add(time.Millisecond)
		}
		w.now = next
		var due []delayedDatagram
		w.inFlight = slices.DeleteFunc(w.inFlight, func(f delayedDatagram) bool {
			if f.at.After(w.now) {
				return false
			}
			due = append(due, f)
			return true
		})
		for _, f := range due {
			if f.toServer {
				w.server.HandleSTUN(w.now, f.pair, f.data)
			} else {
				w.client.HandleSTUN(w.now, f.pair, f.data)
			}
		}
		w.server.Tick(w.now)
		w.client.Tick(w.now)
	}
	return false
}

func (w *world) selected() netip.AddrPort {
	if w.server.selected == nil {
		return netip.AddrPort{}
	}
	return w.server.selected.Remote
}

func (w *world) count(k EventKind) int {
	n := 0
	for _, e := range w.events {
		if e.Kind == k {
			n++
		}
	}
	return n
}

// connect runs ICE until the pair of clientAddr is selected.
func (w *world) connect() {
	w.t.Helper()
	w.gather(clientAddr)
	w.server.SetRemote(w.now, clientCreds)
	if !w.run(5*time.Second, func() bool { return w.selected() == clientAddr }) {
		w.t.Fatal("no pair was selected")
	}
}
