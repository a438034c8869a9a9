package transcriber

import (
	"net/http"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/cascade/wire"
	"github.com/atoll-mesh/atoll/node/caption/speech"
	"github.com/atoll-mesh/atoll/node/part"
	"github.com/atoll-mesh/atoll/signaling/module"
	"github.com/atoll-mesh/atoll/signaling/module/captions"
	"github.com/atoll-mesh/atoll/signaling/module/recording"
)

const (
	encrypting = `<jitsi_participant_e2ee.enabled>true</jitsi_participant_e2ee.enabled>`
	oldPage    = `<c node="https://github.com/atoll-mesh/atoll"/>`
)

func speaking(language string) string {
	return "<jitsi_participant_transcription_language>" + language + "</jitsi_participant_transcription_language>"
}

func TestNoCaptionSpansAChangeOfTheRecording(t *testing.T) {
	inMeeting(t, func(m *meeting) {
		file := recording.Field.Of(string(recording.File))
		m.start(ann)
		for _, w := range []room.Write{
			file.Set(recording.Session{ID: "1", Status: recording.Pending}), // nothing is recorded yet
			file.Set(recording.Session{ID: "1", Status: recording.On}),
			{Key: "recordingpause", Value: `{"id":"1","paused":true}`},
			{Key: "recordingpause", Value: `{"id":"1"}`},
			file.Set(recording.Session{ID: "1", Status: recording.Off}),
		} {
			m.run(400*ms, ann)
			m.write(w)
		}
		m.check("a survey is due", part.IsDue(m.Next(time.Now()), m.began), true)
		m.run(400*ms, ann)
		m.run(time.Second)
		m.wantCaptions("a 0s-800ms: in en", "a 800ms-1.2s: in en", "a 1.2s-1.6s: in en", "a 1.6s-2s: in en", "a 2s-2.4s: in en")
	})
}

func TestWhoIsListenedToAndWhoIsReported(t *testing.T) {
	remote := func(announced ...wire.SpeechServer) func(*meeting) {
		return func(m *meeting) {
			clear(m.locals)
			for _, a := range announced {
				m.HandleServer(time.Now(), "peer", a)
			}
		}
	}
	for name, c := range map[string]struct {
		presence string
		change   func(*meeting)
		speakers int64
		reason   module.OmissionReason
	}{
		"another client":       {speakers: 1},
		"current page":         {presence: oldPage + `<captions xmlns="urn:atoll:captions"/>`, speakers: 1},
		"old page":             {presence: oldPage, reason: captions.OmittedOldPage},
		"encrypted":            {presence: encrypting, reason: module.OmittedEncryption},
		"away":                 {change: func(m *meeting) { m.away = bob }},
		"away with old page":   {presence: oldPage, change: func(m *meeting) { m.away = bob }},
		"interpreter":          {change: func(m *meeting) { m.SFU.SetAside(time.Now(), []room.EndpointID{bob}) }},
		"no server":            {change: func(m *meeting) { m.cfg.Speech.Close() }, reason: captions.OmittedNoServer},
		"server out of region": {change: func(m *meeting) { m.isBound = true }, reason: captions.OmittedNoServer},
		"peer with a server":   {change: remote(wire.SpeechServer{Named: true})},
		"peer without one":     {change: remote(wire.SpeechServer{}), reason: captions.OmittedNoServer},
		"peer's server fails":  {change: remote(wire.SpeechServer{Named: true, Failing: true}), reason: captions.OmittedServerFailing},
		"silent peer":          {change: remote()},
		"server in region": {speakers: 1, change: func(m *meeting) {
			m.isBound = true
			m.setServer(speech.Server{InRegion: true})
		}},
	} {
		t.Run(name, func(t *testing.T) {
			inMeeting(t, func(m *meeting) {
				m.put(bob, c.presence)
				if c.change != nil {
					c.change(m)
				}
				m.start()
				m.wantSpeakers(c.speakers)
				m.check("receivers", int64(len(m.Receivers)), c.speakers)
				want := []module.Omission{}
				if c.reason != "" {
					want = append(want, module.Omission{Reason: c.reason, Who: []module.Omitted{{Nick: string(bob), Name: "b"}}})
				}
				m.check("omissions", m.status.Omissions, want)
			})
		})
	}
}

func TestOmittedMicrophonesAreNotReceived(t *testing.T) {
	inMeeting(t, func(m *meeting) {
		m.start(ann, bob, "cccccccc")
		m.put(bob, oldPage)
		m.put("cccccccc", oldPage)
		m.run(100 * ms)
		m.wantSpeakers(1)
		who := []module.Omitted{{Nick: string(bob), Name: "b"}, {Nick: "cccccccc", Name: "c"}}
		m.check("omissions", m.status.Omissions, []module.Omission{{Reason: captions.OmittedOldPage, Who: who}})
		m.check("excluded", m.listener.excluded, []room.SourceName{"bbbbbbbb-a0", "cccccccc-a0"})
	})
}

func TestAConnectionMustOutliveTheNoticeByTwoSeconds(t *testing.T) {
	// This node learns of the start a second late.
	for _, c := range []struct {
		wasHere   bool
		suspended time.Duration
		speakers  int64
	}{{true, 3000 * ms, 0}, {true, 3001 * ms, 1}, {false, 2000 * ms, 0}, {false, 2001 * ms, 1}} {
		inMeeting(t, func(m *meeting) {
			m.write(captions.Field.Set(captions.Switch{On: true, Since: 1}))
			time.Sleep(time.Second)
			if c.wasHere {
				m.put(ann, "")
			}
			m.write(captions.Field.Set(captions.Switch{On: true, Since: m.began.UnixMilli()}))
			time.Sleep(3 * time.Second)
			m.put(ann, "")
			m.StateChanged(time.Now(), nil)
			m.suspendedAt = m.began.Add(c.suspended)
			m.run(0)
			m.wantSpeakers(c.speakers)
			m.suspendedAt = time.Time{}
			m.run(500 * ms)
			m.wantSpeakers(1)
		})
	}
}

func TestChangesAdvanceTheSurvey(t *testing.T) {
	inMeeting(t, func(m *meeting) {
		m.start(ann)
		announce := func() { m.HandleServer(time.Now(), "peer", wire.SpeechServer{Named: true}) }
		for _, c := range []struct {
			name   string
			change func()
			want   time.Duration
		}{
			{"nothing", func() {}, 500 * ms},
			{"a join", func() { m.put(bob, "") }, 100 * ms},
			{"a remote join", func() { m.RemoteVersion++ }, 100 * ms},
			{"other state", func() { m.write(room.Write{Key: "other", Value: "1"}) }, 100 * ms},
			{"an announcement", announce, 100 * ms},
			{"its repetition", announce, 500 * ms},
			{"another server", func() { m.setServer(speech.Server{}) }, 100 * ms},
		} {
			c.change()
			m.run(20 * ms)
			m.check("interval after "+c.name, time.Until(m.Next(time.Now()))+20*ms, c.want)
			m.run(c.want - 20*ms)
		}
		m.start()
		m.wantSpeakers(2)
	})
}

func TestOnlyCallersAndEncodersSpeakTheRoomsLanguage(t *testing.T) {
	inMeeting(t, func(m *meeting) {
		m.start()
		for _, c := range []struct{ jid, presence, want string }{
			{"a@x", "", "en-US"},
			{"a@x", oldPage + speaking("de-CH"), "de-CH"},
			{"a@x", speaking("no tag"), "en-US"},
			{"a@x", "<jitsi_participant_transcription_language/>", "en-US"},
			{"a@caller.x", "", "fr"},
			{"a@encoder.x", "", "fr"},
		} {
			m.check(c.jid+c.presence, m.languageOf(room.Member{Occupant: room.Occupant{JID: c.jid, Presence: []byte(c.presence)}}), c.want)
		}
	})
}

func TestSpeechIsDiscardedWithItsRequest(t *testing.T) {
	for name, c := range map[string]struct {
		end      func(*meeting)
		speakers int64
		isOn     bool
	}{
		"switched off":         {func(m *meeting) { m.write(captions.Stop(m.Replica, "")...) }, 0, false},
		"started anew":         {func(m *meeting) { m.start() }, 2, true},
		"the speaker encrypts": {func(m *meeting) { m.put(bob, encrypting) }, 1, true},
		"a moderator encrypts": {func(m *meeting) { m.put(ann, encrypting) }, 0, false},
		"the room encrypts":    {func(m *meeting) { m.write(module.FieldEncryption.Set(module.Encryption{Check: "c", Since: 1})) }, 0, false},
		"the room is bound":    {func(m *meeting) { m.isBound = true }, 0, true},
		"the node stops": {func(m *meeting) {
			m.Stop(time.Now())
			m.wantSpeakers(0)
		}, 0, true},
		"everybody leaves": {func(m *meeting) {
			m.leave(ann)
			m.leave(bob)
		}, 0, true},
	} {
		t.Run(name, func(t *testing.T) {
			inMeeting(t, func(m *meeting) {
				m.response.Store(0)
				m.start(ann, bob)
				m.run(400*ms, bob)
				m.run(time.Second)
				m.check("open requests", m.hanging.Load(), int32(1))
				c.end(m)
				m.run(0)
				m.check("open requests afterwards", m.hanging.Load(), int32(0))
				m.run(600 * ms)
				m.wantSpeakers(c.speakers)
				m.wantCaptions()
				m.check("holding", m.IsHolding(), c.speakers > 0)
				m.check("receiving", len(m.Receivers) > 0, c.speakers > 0)
				m.check("on", captions.Current(m.Replica).On, c.isOn)
				m.check("due", part.IsDue(m.Next(time.Now()), time.Now()), false)
			})
		})
	}
}

func TestEncryptionEndsListeningBeforeTheSequencerSwitchesOff(t *testing.T) {
	inMeeting(t, func(m *meeting) {
		m.start(ann, bob, "cccccccc")
		m.MUC.SetSequencer(false)
		m.put(ann, encrypting)
		m.put(bob, encrypting)
		m.run(100 * ms)
		m.wantSpeakers(0)
		m.check("on", captions.Current(m.Replica).On, true)
	})
}

func TestSwitchingOffOvertakesTheMailbox(t *testing.T) {
	inMeeting(t, func(m *meeting) {
		m.start(ann)
		m.run(400*ms, ann)
		time.Sleep(time.Second)
		m.check("waiting answers", len(m.mailbox), 1)
		m.write(captions.Stop(m.Replica, "")...)
		m.put(bob, "") // the SFU maps the slots again
		m.deliver()
		m.wantCaptions()
		m.wantSpeakers(0)
	})
}

func TestAFailingServerIsReportedAndProbed(t *testing.T) {
	inMeeting(t, func(m *meeting) {
		m.response.Store(http.StatusBadRequest)
		m.start(ann)
		m.run(400*ms, ann)
		m.run(2 * time.Second)
		m.wantCaptions("a 0s-400ms: […]")
		m.check("dropped", time.Duration(m.cfg.Speech.Dropped.Load()).Round(200*ms), 400*ms)
		who := []module.Omitted{{Nick: string(ann), Name: "a"}}
		m.check("omissions", m.status.Omissions, []module.Omission{{Reason: captions.OmittedServerFailing, Who: who}})
		m.wantSpeakers(1)
		m.response.Store(http.StatusOK)
		m.run(time.Second)
		m.check("status", m.status, captions.Coverage{Available: true})
		works := wire.SpeechServer{Room: roomJID, Named: true}
		m.check("last announcements", m.announcements[len(m.announcements)-2:], []wire.SpeechServer{{Room: roomJID, Named: true, Failing: true}, works})
	})
}
