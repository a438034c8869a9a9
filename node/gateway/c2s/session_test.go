package c2s

import (
	"fmt"
	"io"
	"net"
	"net/netip"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"
)

const joinAndWrite = `<presence to='r@conference.x/Ann'><x xmlns='http://jabber.org/protocol/muc'/></presence>` +
	`<message to='r@conference.x' type='groupchat'><body>hi</body></message>`

// result returns a room's answer of a size.
func result(id string, size int) []byte {
	start := `<iq xmlns='jabber:client' type='result' from='r@conference.x' id='` + id + `'>`
	return []byte(start + strings.Repeat("a", size-len(start)-len("</iq>")) + "</iq>")
}

func TestStanzasPassTheGateway(t *testing.T) {
	atStage(t, bound, nil, func(f *fixture) {
		f.send(`<iq type='get' id='own'><ping xmlns='urn:xmpp:ping'/></iq>`)
		f.await(`id="own"`, 0)
		f.await(">", 0)
		f.session.Send([]byte("<broken"))
		f.session.Send([]byte(`<iq xmlns='jabber:client' type='get' id='refused' from='r@conference.x'><a/></iq>`))
		f.session.Send(result("q", 2000))
		f.check("elements for the client", strings.Count(f.await(`to="ann@x/home"`, 0), "<"), 1)
		refusal := <-f.routed
		f.check("refusal", []string{refusal.Attr("id"), refusal.Attr("from")}, []string{"refused", f.session.JID()})
	})
}

func TestASilentClientIsAskedTwiceAndDropped(t *testing.T) {
	for _, sign := range []string{" ", "<presence/>"} {
		atStage(t, bound, nil, func(f *fixture) {
			time.Sleep(24 * time.Second)
			f.send(sign)
			f.await("disco#info", 25*time.Second)
			f.await("urn:xmpp:ping", 5*time.Second)
			f.awaitEnd("connection-timeout", 20*time.Second)
		})
	}
}

func TestAFastClientIsSlowedDown(t *testing.T) {
	for input, want := range map[string]time.Duration{
		strings.Repeat("<presence/>", 14):      2 * time.Second,
		strings.Repeat(" ", 13000-len(footer)): 3 * time.Second,
	} {
		atStage(t, bound, nil, func(f *fixture) {
			time.Sleep(10 * time.Second) // refills both bursts
			began := time.Now()
			f.send(input + footer)
			<-f.closed
			f.check("delay", time.Since(began).Round(time.Millisecond), want)
		})
	}
}

func TestStanzasWaitForTheAnswerToAJoin(t *testing.T) {
	atStage(t, bound, nil, func(f *fixture) {
		f.send(joinAndWrite)
		join := <-f.routed
		time.Sleep(time.Second)
		const refusal = `<presence xmlns='jabber:client' type='error' from='%s' id='%s'><error/></presence>`
		f.session.Send(fmt.Appendf(nil, refusal, join.Attr("to"), join.Attr("id")))
		f.await("not in the room", 0)
	})
	atStage(t, bound, nil, func(f *fixture) {
		defer f.takes("the last stanza", 15*time.Second)()
		f.send(joinAndWrite + roomQuery)
		for _, want := range []string{"presence", "message", "iq"} {
			f.check("stanza", (<-f.routed).Local, want)
		}
	})
}

func TestTheEndOfAStreamWaitsForTheRoomsErrors(t *testing.T) {
	for id, want := range map[string]time.Duration{"atoll-last": 0, "another": 2 * time.Second} {
		atStage(t, bound, nil, func(f *fixture) {
			f.send(joinAndWrite + footer)
			<-f.routed
			<-f.routed
			f.check("last request", (<-f.routed).Attr("id"), "atoll-last")
			f.session.Send(result(id, 100))
			f.awaitEnd("", want)
		})
	}
}

func TestABrokenStreamEndsItsSessionAtOnce(t *testing.T) {
	for _, end := range []func(*fixture){func(f *fixture) { _ = f.conn.Close() }, func(f *fixture) { f.send("<a/>") }} {
		atStage(t, bound, nil, func(f *fixture) {
			f.send(joinAndWrite)
			time.Sleep(16 * time.Second)
			defer f.takes("the end", 0)()
			end(f)
			f.check("closed by the client", <-f.closed, false)
		})
	}
}

func TestARoomEndsASessionWithItsFirstReason(t *testing.T) {
	atStage(t, bound, nil, func(f *fixture) {
		f.send(joinAndWrite + `<presence to='other@conference.x/Ann'/>`)
		synctest.Wait()
		f.session.Send(result("last", 100))
		f.session.Close("conflict")
		f.session.Close("reset")
		f.await(`id="last"`, 0)
		f.awaitEnd("conflict", 0)
		f.session.Send(result("late", 100))
		for range len(f.routed) {
			f.check("routed to the other room", strings.HasPrefix((<-f.routed).Attr("to"), "other"), false)
		}
	})
	atStage(t, bound, nil, func(f *fixture) {
		f.session.Suspend()
		f.awaitEnd("system-shutdown", 0)
		defer f.takes("the end of TLS", 0)()
		_, _ = f.reader.ReadByte()
	})
}

func TestAClientThatDoesNotReadIsDropped(t *testing.T) {
	const writeTimeout = 7 * time.Second
	for name, c := range map[string]struct {
		reserve, stanzas, size int
		want                   time.Duration
	}{
		"most stanzas":     {1, 10, 100, writeTimeout},
		"too many stanzas": {1, 11, 100, 0},
		"most bytes":       {300_000, 1, 100_000, writeTimeout},
		"no reserve left":  {300_000, 1, 100_001, 0},
		"largest burst":    {300_001, 1, 200_000, writeTimeout},
		"a larger burst":   {300_001, 1, 200_001, 0},
	} {
		t.Run(name, func(t *testing.T) {
			atStage(t, bound, func(s *Server) { s.cfg.Limits.ReserveBytes = c.reserve }, func(f *fixture) {
				f.session.Send(result("read", 100))
				f.await("</iq>", 0)
				f.session.Send(result("fills the socket", 300_000))
				synctest.Wait()
				ended := f.takes("the end", c.want)
				for range c.stanzas {
					f.session.Send(fmt.Appendf(nil, "%-*s", c.size, `<iq xmlns='jabber:client' type='get' id='1' from='x'><a/></iq>`))
				}
				<-f.closed
				ended()
				time.Sleep(2 * time.Second)
				synctest.Wait()
				f.check("sessions after the linger time", f.server.Sessions(), 0)
				if c.want == 0 {
					f.check("stanzas routed after the end", len(f.routed), 0)
				}
			})
		})
	}
}

func TestStoppingEndsTheStreamsAndLingers(t *testing.T) {
	for _, stage := range []int{opened, bound} {
		atStage(t, stage, nil, func(f *fixture) {
			f.stop()
			f.awaitEnd("system-shutdown", 0)
			defer f.takes("Run returns", 2*time.Second)()
			<-f.done
		})
	}
}

func TestNothingExtendsAnInterruptedTransport(t *testing.T) {
	atStage(t, connected, nil, func(f *fixture) {
		conn, _ := net.Pipe()
		tr := newTransport(f.t.Context(), conn, "x", f.server.cfg.Limits)
		defer f.takes("reading and writing fail", 2*time.Second)()
		tr.interrupt()
		time.Sleep(time.Second)
		tr.interrupt()
		tr.allow(time.Minute)
		_, _ = tr.ReadByte()
		_, _ = tr.Write([]byte(footer))
	})
}

func TestAnAddressOverItsRateIsClosedWithoutAWord(t *testing.T) {
	refuse := func(netip.Addr) (netip.Prefix, bool) { return netip.Prefix{}, false }
	atStage(t, connected, func(s *Server) { s.cfg.Admit = refuse }, func(f *fixture) {
		got, _ := io.ReadAll(f.reader)
		f.check("response", string(got), "")
	})
}

type exhaustedListener struct {
	net.Listener
	failures int
}

func (l *exhaustedListener) Accept() (net.Conn, error) {
	if l.failures > 0 {
		l.failures--
		return nil, syscall.EMFILE
	}
	return l.Listener.Accept()
}

func TestAcceptIsRetriedUntilTheListenerCloses(t *testing.T) {
	atStage(t, connected, func(s *Server) { s.listener = &exhaustedListener{s.listener, 3} }, func(f *fixture) {
		f.send(header)
		f.await("<starttls", 300*time.Millisecond)
		_ = f.server.listener.Close()
		<-f.done
		f.check("sessions of no server", (*Server)(nil).Sessions(), 0)
	})
}
