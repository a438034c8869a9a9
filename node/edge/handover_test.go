package edge

import (
	"errors"
	"slices"
	"testing"
	"time"

	pionice "github.com/pion/ice/v4"

	"github.com/atoll-mesh/atoll/cascade/session"
	"github.com/atoll-mesh/atoll/node/edge/ice"
)

// exportEncoded exports a transport and passes its state through the encoding used between nodes.
func exportEncoded(t testing.TB, tr *Transport) session.Media {
	t.Helper()
	m, err := tr.Export()
	if err != nil {
		t.Fatal(err)
	}
	p, err := session.Decode(session.Encode(&session.Participant{Media: m}))
	if err != nil {
		t.Fatal(err)
	}
	m.Wipe()
	return p.Media
}

// stream sends one numbered packet per millisecond from the client until it is stopped.
func stream(c *client, ssrc uint32, from uint16) (stop func() int) {
	quit, done := make(chan struct{}), make(chan int)
	go func() {
		n := 0
		ticker := time.NewTicker(time.Millisecond)
		defer ticker.Stop()
		for {
			select {
			case <-quit:
				done <- n
				return
			case <-ticker.C:
				c.sendRTP(ssrc, from+uint16(n))
				n++
			}
		}
	}()
	return func() int { close(quit); return <-done }
}

// A live transport moves to another edge and back while its ICE session stays, with media in both directions across a
// sequence number rollover.
func TestTransportMovesWithoutLoss(t *testing.T) {
	a, b := listen(t), listen(t)
	transport, ra, c := join(t, a)
	session := transport.ICESession()
	const up, down, sender = 1, 2, 3
	const first = 65536 - 150
	stop := stream(c, up, first)
	sent := 0
	send := func(tr *Transport, n int) {
		for range n {
			sendDown(t, tr, down, first+uint16(sent))
			sent++
			time.Sleep(time.Millisecond / 2)
		}
		if err := tr.SendRTCP(report(sender)); err != nil {
			t.Fatal(err)
		}
		c.sendRTCP(up)
	}
	send(transport, 100)

	m := exportEncoded(t, transport)
	if err := transport.SendRTP(packet(transport.Buffer(), down, 1)); !errors.Is(err, ErrExported) {
		t.Errorf("send on an exported transport: %v", err)
	}
	rb := newRecorder(t)
	moved := importTransport(t, b, m, rb)
	moved.SetPipe(session)
	session.Redirect(func(protected []byte) { moved.Deliver(protected) })
	send(moved, 100)
	rb.wait("media at the new edge", func() bool { return len(rb.rtp[up]) > 20 && rb.rtcp[up] > 0 })

	session.Redirect(nil)
	rc := newRecorder(t)
	back := importTransport(t, a, exportEncoded(t, moved), rc)
	if back.ICESession() != session {
		t.Fatal("the transport did not take over its ICE session")
	}
	back.Resume()
	send(back, 100)
	rc.wait("media back at the old edge", func() bool { return len(rc.rtp[up]) > 20 && rc.rtcp[up] > 0 })
	n := stop()
	total := func() []uint16 {
		var all []uint16
		for _, r := range []*recorder{ra, rb, rc} {
			r.mu.Lock()
			all = append(all, r.rtp[up]...)
			r.mu.Unlock()
		}
		return all
	}
	eventually(t, "everything up", func() bool { return len(total()) >= n })
	got := total()
	if len(got) != n {
		t.Fatalf("%d packets came up, want %d", len(got), n)
	}
	for i, seq := range got {
		if want := first + uint16(i); seq != want {
			t.Fatalf("packet %d up has number %d, want %d", i, seq, want)
		}
	}
	c.wait("everything down", func() bool { return len(c.rtp[down]) == sent && c.rtcp[sender] == 3 })
	for i, seq := range c.rtp[down] {
		if want := first + uint16(i); seq != want {
			t.Fatalf("packet %d down has number %d, want %d", i, seq, want)
		}
	}
	if s := a.Stats(); s.MediaForged+s.MediaReplayed+s.MediaEarly != 0 {
		t.Errorf("packets were dropped: %+v", s)
	}
	// The association moved too, so the last node can send close_notify.
	back.Close()
	c.wantCloseNotify()
	for _, r := range []*recorder{ra, rb, rc} {
		r.mu.Lock()
		if r.reason != nil {
			t.Errorf("Closed was called: %v", r.reason)
		}
		r.mu.Unlock()
	}
}

// A transport moves to the standby edge that has the same credentials, and the client follows the nomination.
func TestAStandbyTakesOver(t *testing.T) {
	a, b := listen(t), listen(t)
	r, c := newRecorder(t), newClient(t)
	transport := openTransport(t, a, r)
	invite(t, transport, c)
	standby, err := b.NewICESession(transport.LocalCredentials(), true)
	if err != nil {
		t.Fatal(err)
	}
	standby.Redirect(func(protected []byte) { transport.Deliver(protected) })
	ufrag, pwd, _ := c.agent.GetLocalUserCredentials()
	standby.SetRemote(ice.Credentials{Ufrag: ufrag, Pwd: pwd})
	active, other := a.Candidates()[0], b.Candidates()[0]
	active.Priority -= 256
	selected := make(chan int, 10)
	c.agent.OnSelectedCandidatePairChange(func(_, remote pionice.Candidate) { selected <- remote.Port() })
	if err := c.dial(transport, []Candidate{active, other}); err != nil {
		t.Fatal(err)
	}
	r.wait("connected", func() bool { return r.connected })
	if port := <-selected; port != int(active.Addr.Port()) {
		t.Fatalf("the client uses port %d, want the owner's", port)
	}
	eventually(t, "the standby is ready", standby.Ready)
	if err := standby.Send([]byte{0x80}); !errors.Is(err, ErrNoRoute) {
		t.Errorf("a standby sends: %v", err)
	}
	sendDown(t, transport, 2, 65535)
	c.wait("down", func() bool { return len(c.rtp[2]) == 1 })

	old := transport.ICESession()
	moved := importTransport(t, b, exportEncoded(t, transport), newRecorder(t))
	if moved.ICESession() != standby {
		t.Fatal("the transport did not take over the standby session")
	}
	moved.Resume()
	sendDown(t, moved, 2, 0)
	c.wait("down", func() bool { return len(c.rtp[2]) == 2 })
	if port := <-selected; port != int(other.Addr.Port()) {
		t.Fatalf("the client uses port %d, want the standby's", port)
	}
	old.Close()
	rb := moved.receiver.(*recorder)
	c.sendRTP(1, 1)
	rb.wait("up", func() bool { return len(rb.rtp[1]) == 1 && rb.ticks > 0 })
	moved.Close()
	c.wantCloseNotify()
}

// What the client sends between export and import arrives at the new edge, including close_notify.
func TestPacketsDuringMoveAreBuffered(t *testing.T) {
	a, b := listen(t), listen(t)
	transport, _, c := join(t, a)
	m := exportEncoded(t, transport)
	c.sendRTP(1, 1)
	c.dtls.Close()
	session := transport.ICESession()
	eventually(t, "both packets are buffered", func() bool {
		session.in.Lock()
		defer session.in.Unlock()
		return len(session.buffered) == 2
	})
	r := newRecorder(t)
	moved := importTransport(t, b, m, r)
	moved.SetPipe(session)
	session.Redirect(func(protected []byte) { moved.Deliver(protected) })
	r.wait("both", func() bool { return len(r.rtp[1]) == 1 && errors.Is(r.reason, errPeerClosed) })
}

func TestExportRequiresConnectedTransport(t *testing.T) {
	e := listen(t)
	tr := openTransport(t, e, newRecorder(t))
	if _, err := tr.Export(); !errors.Is(err, ErrNotConnected) {
		t.Errorf("export before the handshake: %v", err)
	}
	tr.Close()
	if _, err := tr.Export(); !errors.Is(err, ErrClosed) {
		t.Errorf("export after the end: %v", err)
	}
}

func TestImportRefusesInvalidState(t *testing.T) {
	e := listen(t)
	transport, _, _ := join(t, e)
	good := exportEncoded(t, transport)
	transport.ICESession().Close()
	for name, spoil := range map[string]func(*session.Media){
		"profile":     func(m *session.Media) { m.Profile = 99 },
		"key":         func(m *session.Media) { m.LocalKey = m.LocalKey[1:] },
		"salt":        func(m *session.Media) { m.RemoteSalt = nil },
		"fingerprint": func(m *session.Media) { m.RemoteFingerprint = "none" },
		"counters": func(m *session.Media) {
			for i := range uint32(maxSentSSRCs + 1) {
				m.Sent = append(m.Sent, session.SentRTP{SSRC: i})
			}
		},
	} {
		bad := good
		bad.LocalKey = slices.Clone(good.LocalKey)
		spoil(&bad)
		if _, err := e.Import(bad, newRecorder(t)); err == nil {
			t.Errorf("%s: accepted", name)
		}
	}
	// Media continues without an association.
	for name, state := range map[string][]byte{"none": nil, "junk": []byte("junk"), "cut": good.DTLS[:len(good.DTLS)-9]} {
		bad := good
		bad.DTLS = state
		tr, err := e.Import(bad, newRecorder(t))
		if err != nil {
			t.Errorf("%s: %v", name, err)
			continue
		}
		tr.SetPipe(discard{})
		if err := tr.SendRTP(packet(tr.Buffer(), 1, 1)); err != nil {
			t.Errorf("%s: %v", name, err)
		}
		tr.Close()
	}
}

type discard struct{}

func (discard) Send([]byte) error { return nil }
