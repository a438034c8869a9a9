package transcriber

import (
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/cascade/wire"
)

func TestTheServerIsAnnouncedWhileItIsOfInterest(t *testing.T) {
	inMeeting(t, func(m *meeting) {
		named, none := wire.SpeechServer{Room: roomJID, Named: true}, wire.SpeechServer{Room: roomJID}
		within := func(d time.Duration, want ...wire.SpeechServer) {
			m.t.Helper()
			m.run(d)
			m.check("announcements", m.announcements, want)
			m.announcements = nil
		}
		within(1980*ms, named)
		m.check("next", time.Until(m.Next(time.Now())), 20*ms)
		within(20*ms, named)
		m.cfg.Speech.Close()
		within(0, none)
		within(2 * time.Second)
		m.check("next", m.Next(time.Now()), time.Time{})
		m.isLinkDown = true
		m.start()
		m.isLinkDown = false
		within(0, none)
	})
}

func TestAnAnnouncementWaitsTwoSecondsForItsHolder(t *testing.T) {
	for _, c := range []struct {
		delay         time.Duration
		isNamed, want bool
	}{{2000 * ms, true, true}, {2020 * ms, true, false}, {0, false, false}} {
		inMeeting(t, func(m *meeting) {
			m.Transcriber = New(m.Room, Config{})
			m.HandleServer(time.Now(), "new", wire.SpeechServer{Named: c.isNamed})
			m.run(c.delay)
			m.check("available", m.status.Available, false)
			m.Peers.Holders = append(m.Peers.Holders, "new")
			m.run(100 * ms)
			m.check("available", m.status.Available, c.want)
		})
	}
}
