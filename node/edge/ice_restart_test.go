package edge

import (
	"testing"
	"time"
)

// A transport switches to an ICE session while a packet from that session is being delivered to it.
func TestReplaceICESessionDuringDelivery(t *testing.T) {
	a := listen(t)
	b, err := Listen(Config{Listen: "127.0.0.1:0"})
	if err != nil {
		t.Fatal(err)
	}
	transport, _, c := join(t, a)
	session, rb := transport.ICESession(), newRecorder(t)
	moved := importTransport(t, b, exportEncoded(t, transport), rb)
	moved.SetPipe(session)
	p, err := b.NewICESession(Credentials{}, false)
	if err != nil {
		t.Fatal(err)
	}
	under := make(chan struct{})
	p.Redirect(func(protected []byte) {
		close(under)
		for end := time.Now().Add(20 * time.Millisecond); moved.ICESession() != p && time.Now().Before(end); {
			time.Sleep(time.Millisecond)
		}
		moved.Deliver(protected)
	})
	arrive := func(seq uint16) {
		protected, err := c.send.EncryptRTP(nil, packet(nil, 1, seq), nil)
		if err != nil {
			t.Error(err)
		}
		p.dispatch(protected, time.Now(), nil)
	}
	through := make(chan error, 1)
	go func() {
		arrive(1)
		through <- nil
	}()
	<-under
	taken := make(chan error, 1)
	go func() {
		_, err := moved.ReplaceICESession(p, Credentials{})
		taken <- err
	}()
	for _, done := range []chan error{through, taken} {
		select {
		case err := <-done:
			if err != nil {
				t.Error(err)
			}
		case <-time.After(testTimeout):
			t.Fatal("deadlock between packet delivery and ReplaceICESession")
		}
	}
	arrive(2)
	rb.wait("both packets", func() bool { return len(rb.rtp[1]) == 2 })
	if _, err := moved.ReplaceICESession(p, Credentials{}); err == nil {
		t.Error("the same ICE session was installed twice")
	}
	if err := b.Close(); err != nil {
		t.Error(err)
	}
}

// A transport restored from a dead node ticks only once it has a route.
func TestImportedTransportHasNoRouteUntilPipeIsSet(t *testing.T) {
	a, b := listen(t), listen(t)
	transport, _, _ := join(t, a)
	session := transport.ICESession()
	rb := newRecorder(t)
	moved := importTransport(t, b, exportEncoded(t, transport), rb)
	if moved.HasRoute() {
		t.Error("a transport without an ICE session has a route")
	}
	moved.SetPipe(session)
	if !moved.HasRoute() {
		t.Error("a transport with a pipe has no route")
	}
}
