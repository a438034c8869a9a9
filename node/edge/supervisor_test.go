package edge

import (
	"testing"
	"time"
)

// faulty is a Supervisor whose calls all panic.
type faulty struct{ panics chan any }

func (faulty) Connected()             { panic("Connected") }
func (faulty) Flush()                 { panic("Flush") }
func (faulty) RTCP([]byte, time.Time) { panic("RTCP") }
func (faulty) Tick(time.Time)         { panic("Tick") }
func (faulty) Pace(time.Time)         { panic("Pace") }
func (faulty) Closed(error)           {}

func (faulty) RTP(b []byte, _ time.Time) bool {
	if b[3] == 1 {
		return true // the frame stays incomplete
	}
	panic("RTP")
}

func (f faulty) Panicked(v any) {
	select {
	case f.panics <- v:
	default:
	}
}

func TestSupervisorPanicAbortsOneCall(t *testing.T) {
	e := listen(t)
	_, r, healthy := join(t, e)
	f, c := faulty{make(chan any, 1024)}, newClient(t)
	tr := openTransport(t, e, f)
	invite(t, tr, c)
	if err := c.dial(tr, e.Candidates()); err != nil {
		t.Fatal(err)
	}
	seen, timeout := map[any]bool{}, time.After(10*time.Second)
	await := func(call string) {
		t.Helper()
		for !seen[call] {
			select {
			case v := <-f.panics:
				seen[v] = true
			case <-timeout:
				t.Fatalf("no panic of %s was reported, only %v", call, seen)
			}
		}
	}
	await("Connected")
	await("Tick")
	tr.WakeAt(time.Now())
	await("Pace")
	c.sendRTP(1, 1)
	await("Flush")
	for seq := range uint16(50) {
		c.sendRTP(1, 2+seq)
		healthy.sendRTP(1, seq)
	}
	await("RTP")
	c.sendRTCP(1)
	await("RTCP")
	r.wait("the other transport's packets", func() bool { return len(r.rtp[1]) == 50 })
	tr.Close()
}

func TestPlainReceiverPanicPropagates(t *testing.T) {
	tr, _, up := connectDirectly(t, listen(t), forwarder{func([]byte) { panic("injected") }})
	protected, err := up.EncryptRTP(nil, packet(nil, 1, 1), nil)
	if err != nil {
		t.Fatal(err)
	}
	defer func() {
		if v := recover(); v != "injected" {
			t.Errorf("recovered %v", v)
		}
	}()
	tr.Deliver(protected)
}
