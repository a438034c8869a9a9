package muc

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/signaling/module"
	"github.com/atoll-mesh/atoll/signaling/module/outputs"
	"github.com/atoll-mesh/atoll/signaling/module/recording"
	"github.com/atoll-mesh/atoll/signaling/stanza"
)

const (
	nsJibri     = "http://jitsi.org/protocol/jibri"
	startFile   = `action="start" recording_mode="file"`
	startStream = `action="start" recording_mode="stream" streamid="secret-key"`

	focusStatus = "presence focus owner/moderator jibri-recording-status"
	linkNotice  = "message room json-message"
)

func withRecorder(c *Config) {
	c.Domain = "meet.test"
	c.Recorder = recording.Recorder{
		Link: func(now time.Time, id, _ string) recording.Link {
			return recording.Link{Token: "token-" + id, URL: "https://meet.test/#token-" + id, Expires: now.Add(time.Hour)}
		},
		CheckStream: func(id string) error {
			if id != "secret-key" {
				return errors.New("that host is not allowed")
			}
			return nil
		},
	}
}

func (f *fixture) jibri(from, attrs string) {
	f.t.Helper()
	f.send(from, `<iq type="set" id="j" to="%s/focus"><jibri xmlns="%s" %s/></iq>`, roomJID, nsJibri, attrs)
}

func (f *fixture) recording(mode recording.Mode) recording.Session {
	return recording.Current(f.room.state.values, mode)
}

// turnOn does what the conference does when it has found the nodes.
func (f *fixture) turnOn(mode recording.Mode) {
	r := f.recording(mode)
	r.Status, r.Began, r.Nodes = recording.On, true, "a b"
	f.clear()
	f.take(f.room.Write(f.now, recording.Field.Of(string(mode)).Set(r)))
}

func (f *fixture) hiddenOccupant(mode recording.Mode) string {
	return "presence recorder-" + string(mode) + " none/participant session_id=" + f.recording(mode).ID + " mode=" + string(mode) +
		" jitsi_participant_codecList=vp8 jitsi_participant_codecType=vp8"
}

func (f *fixture) wantStatus(jid, want string) {
	f.t.Helper()
	s := f.last[jid].Child(nsJibri, "jibri-recording-status")
	if got := strings.TrimSpace(s.Attr("recording_mode") + " " + s.Attr("status") + " " + resource(s.Attr("initiator"))); got != want {
		f.t.Errorf("status %q, want %q", got, want)
	}
}

func TestRecordingFromStartToStop(t *testing.T) {
	f := newFixture(t, withRecorder)
	f.join(alice, bob)
	f.jibri(alice, startFile)
	f.want(alice, "iq focus result #j jibri", focusStatus)
	f.wantStatus(bob, "file pending aaaaaaaa")

	f.turnOn(recording.File)
	f.want(alice, f.hiddenOccupant(recording.File), focusStatus, linkNotice)
	f.want(bob, f.hiddenOccupant(recording.File), focusStatus)
	f.wantStatus(bob, "file on aaaaaaaa")
	if link := f.last[alice].Child("*", "json-message").Text; !strings.Contains(link, `"token":"token-`+f.recording(recording.File).ID) {
		t.Errorf("the link is %s", link)
	}

	f.enter(carol, nickOf(carol), "", "")
	burst := f.inbox[carol]
	own := slices.IndexFunc(burst, func(s string) bool { return strings.Contains(s, " 110") })
	if !slices.Contains(burst[:own], focusStatus) || !slices.Contains(burst[:own], f.hiddenOccupant(recording.File)) || slices.Contains(burst, linkNotice) {
		t.Errorf("a latecomer got %q", burst)
	}

	f.jibri(alice, `action="stop"`)
	const gone = "presence recorder-file unavailable none/none"
	f.want(alice, "iq focus result #j", gone, focusStatus, linkNotice)
	f.wantStatus(carol, "file off aaaaaaaa")

	f.clear()
	f.take(f.room.Greet(f.now, nickOf(bob))) // it may have missed the end while it moved
	if got := f.inbox[bob]; !slices.Equal(got[:2], []string{gone, focusStatus}) {
		t.Errorf("after a move: %q", got)
	}
	f.enter(mallory, nickOf(mallory), "", "")
	if slices.Contains(f.inbox[mallory], focusStatus) {
		t.Errorf("after the end a joiner got %q", f.inbox[mallory])
	}
}

func TestRecordingRefusals(t *testing.T) {
	f := newFixture(t, withRecorder)
	f.join(alice, bob)
	for _, c := range []struct{ from, attrs, want string }{
		{bob, startFile, "not-allowed"},
		{carol, startFile, "not-acceptable"},
		{alice, `action="stop"`, "item-not-found"},
		{alice, `action="pause"`, "bad-request"},
		{alice, `action="start"`, "bad-request"},
		{alice, startFile + ` streamid="key"`, "bad-request"},
		{alice, `action="start" recording_mode="stream"`, "bad-request"},
		{alice, `action="start" recording_mode="stream" streamid="rtmp://elsewhere/key"`, "not-allowed"},
		{alice, `action="start" recording_mode="stream" streamid="` + strings.Repeat("k", 1025) + `"`, "resource-constraint"},
	} {
		f.jibri(c.from, c.attrs)
		f.want(c.from, "iq focus error #j "+c.want)
	}
	f.jibri(alice, startFile)
	f.jibri(alice, startFile)
	f.want(alice, "iq focus error #j unexpected-request")
	f.jibri(bob, `action="stop"`)
	f.want(bob, "iq focus error #j not-allowed")

	f.send(alice, `<presence to="%s/aaaaaaaa"><jitsi_participant_e2ee.enabled>true</jitsi_participant_e2ee.enabled></presence>`, roomJID)
	f.jibri(alice, startStream)
	f.want(alice, "iq focus error #j not-allowed")

	off := newFixture(t)
	off.join(alice)
	off.jibri(alice, startFile)
	off.want(alice, "iq focus error #j service-unavailable")
}

func TestFileAndStreamAtOnce(t *testing.T) {
	f := newFixture(t, withRecorder)
	f.join(alice, bob)
	f.jibri(alice, startFile)
	f.jibri(alice, startStream)
	f.turnOn(recording.Stream)
	f.want(alice, f.hiddenOccupant(recording.Stream), focusStatus)
	if raw := string(f.last[bob].Bytes()); strings.Contains(raw, "secret-key") {
		t.Errorf("the stream key is in %s", raw)
	}
	f.jibri(alice, `action="stop" recording_mode="stream"`)
	if stream := f.recording(recording.Stream); stream.IsActive() || stream.StreamID != "" || !f.recording(recording.File).IsActive() {
		t.Errorf("stream %+v, file %+v", stream, f.recording(recording.File))
	}
}

func TestRecordRightOverridesTheRole(t *testing.T) {
	f := newFixture(t, withRecorder, func(c *Config) {
		c.Rights = func(jid string) (Rights, bool) {
			return Rights{Open: true, Enter: true, Host: jid == alice, Record: new(jid == bob)}, true
		}
	})
	f.join(alice)
	f.enter(bob, nickOf(bob), "", "")
	f.send(bob, `<presence to="%s/bbbbbbbb"/>`, roomJID)
	if p := f.last[bob].Child("*", "permissions"); p == nil || len(p.Children) != 1 || p.Children[0].Attr("name") != "recording" {
		t.Errorf("bob's own presence is %s", f.last[bob].Bytes())
	}
	f.jibri(alice, startFile)
	f.want(alice, "iq focus error #j not-allowed")
	f.jibri(bob, startStream)
	f.want(bob, "iq focus error #j not-allowed")

	f.room.SetSequencer(false) // only the sender's node knows its login
	f.jibri(alice, startFile)
	f.want(alice, "iq focus error #j not-allowed")
	f.jibri(bob, startFile)
	if count[Command](f.other) != 1 {
		t.Errorf("effects %v", f.other)
	}

	f.room.SetSequencer(true)
	f.jibri(bob, startFile)
	f.turnOn(recording.File)
	if slices.Contains(f.inbox[alice], linkNotice) || !slices.Contains(f.inbox[bob], linkNotice) {
		t.Errorf("alice got %q, bob %q", f.inbox[alice], f.inbox[bob])
	}
	f.jibri(alice, `action="stop"`)
	if f.recording(recording.File).IsActive() {
		t.Error("a moderator could not stop the recording")
	}
}

func (f *fixture) enterAsking(jid string) {
	f.t.Helper()
	f.send(jid, `<presence to="%s/%s"><x xmlns="%s"><ask xmlns="urn:atoll:recording"/></x></presence>`, roomJID, nickOf(jid), nsMUC)
}

func TestJoinerIsAskedBeforeItIsRecorded(t *testing.T) {
	f := newFixture(t, withRecorder)
	f.enterAsking(alice)
	f.jibri(alice, startStream)
	f.enterAsking(bob)
	f.want(alice)
	if e := f.last[bob].Child("*", "error").Child("urn:atoll:recording", "recorded"); e == nil || e.Attr("file") != "false" || e.Attr("stream") != "true" {
		t.Errorf("bob got %s", f.last[bob].Bytes())
	}
	f.join(bob)

	f.take(f.room.Write(f.now, module.FieldPassword.Set("secret")))
	f.enterAsking(carol)
	if raw := string(f.last[carol].Bytes()); strings.Contains(raw, "<recorded") {
		t.Errorf("a stranger learns of the recording: %s", raw)
	}
}

func TestJoinerIsAskedBeforeTheLobby(t *testing.T) {
	f := newFixture(t, withRecorder)
	f.join(alice)
	f.take(f.room.Write(f.now, module.FieldMembersOnly.Set(true)))
	refusedWith := func(detail string) {
		t.Helper()
		if f.last[bob].Child("*", "error").Child("*", detail) == nil {
			t.Errorf("bob got %s, want %s", f.last[bob].Bytes(), detail)
		}
	}
	f.enterAsking(bob)
	refusedWith("lobbyroom")
	f.jibri(alice, startFile)
	f.enterAsking(bob)
	refusedWith("recorded")
	f.send(bob, `<presence to="%s/%s"><x xmlns="%s"/></presence>`, roomJID, nickOf(bob), nsMUC)
	refusedWith("lobbyroom")
}

func TestJoinerLearnsTheElapsedTimeWithoutPauses(t *testing.T) {
	f := newFixture(t, withRecorder)
	f.join(alice)
	f.jibri(alice, startFile)
	f.turnOn(recording.File)
	for _, action := range []string{"pause", "resume", "pause"} {
		f.now = f.now.Add(time.Minute)
		f.jibri(alice, `recording_mode="file" action="`+action+`"`)
	}
	f.now = f.now.Add(time.Hour)
	var elapsed string
	f.seen = func(to string, st *stanza.Element) {
		if s := st.Child(nsJibri, "jibri-recording-status"); s != nil && to == bob {
			elapsed = s.Attr("elapsed")
		}
	}
	f.join(bob)
	if elapsed != "120" {
		t.Errorf("elapsed is %q, want 120", elapsed)
	}
}

func TestRuleRecordsEachMeetingOnce(t *testing.T) {
	f := newFixture(t, withRecorder, func(c *Config) { c.Settings = module.Settings{"record": "de*"} })
	f.enterAsking(alice)
	f.wantPresent("")
	f.join(alice)
	f.take(f.room.Tick(f.now.Add(-time.Millisecond)))
	f.want(alice) // another node may have opened the room at the same moment
	f.take(f.room.Tick(f.now))
	f.wantStatus(alice, "file pending")
	first := f.recording(recording.File).ID

	f.jibri(alice, `action="stop"`)
	f.now = f.now.Add(time.Minute)
	f.take(f.room.Tick(f.now))
	if f.recording(recording.File).IsActive() {
		t.Fatal("the rule has undone a moderator's stop")
	}

	f.jibri(alice, startFile)
	f.now = f.now.Add(time.Minute)
	f.take(f.room.Write(f.now, room.FieldDestroyed.Set(room.Destruction{At: room.At(f.now)})))
	if f.recording(recording.File).IsActive() {
		t.Fatal("the recording has outlived its meeting")
	}
	f.now = f.now.Add(time.Minute)
	f.take(f.room.Tick(f.now))
	if next := f.recording(recording.File); !next.IsActive() || next.ID == first {
		t.Errorf("the next meeting has %+v", next)
	}
}

func TestStopWithoutModeNeedsTheRightToAllThatRuns(t *testing.T) {
	f := newFixture(t, withRecorder, func(c *Config) {
		c.Rights = func(jid string) (Rights, bool) {
			return Rights{Open: true, Enter: true, Host: jid == alice, Record: new(jid == bob), Stream: new(jid == carol)}, true
		}
	})
	f.join(alice, bob, carol)
	f.jibri(carol, startStream)
	f.jibri(bob, `action="stop"`)
	if !f.recording(recording.Stream).IsActive() {
		t.Fatal("the right to record has stopped a stream")
	}
	f.jibri(carol, `action="stop"`)
	if f.recording(recording.Stream).IsActive() {
		t.Error("the right to stream has not stopped the stream")
	}
}

const jitsiEncryption = `<presence to="%s/%s"><jitsi_participant_e2ee.enabled>true</jitsi_participant_e2ee.enabled></presence>`

func TestEncryptingGuestDoesNotPreventARecording(t *testing.T) {
	f := newFixture(t, withRecorder)
	f.join(alice, bob)
	f.send(bob, jitsiEncryption, roomJID, nickOf(bob))
	f.jibri(alice, startFile)
	f.want(alice, "iq focus result #j jibri", focusStatus)

	f.send(alice, jitsiEncryption, roomJID, nickOf(alice))
	f.jibri(alice, startStream)
	if got := string(f.last[alice].Bytes()); !strings.Contains(got, "aaaaaaaa has turned on") {
		t.Errorf("the refusal does not name who encrypts: %s", got)
	}
}

func TestRequiredRecording(t *testing.T) {
	f := newFixture(t, withRecorder, func(c *Config) { c.Settings = module.Settings{"record-required": "*"} })
	pass := func(d time.Duration) {
		f.now = f.now.Add(d)
		f.take(f.room.Tick(f.now))
	}
	wantHeard := func(when string, want bool) {
		t.Helper()
		if got := len(f.room.AllowedSources(nickOf(bob), []room.Source{{Name: "bbbbbbbb-a0"}})) > 0; got != want {
			t.Errorf("%s, a participant is heard: %t", when, got)
		}
	}
	f.enter(alice, nickOf(alice), "", proof(ourCheck))
	f.wantPresent("")
	f.join(alice, bob)
	pass(2 * time.Second)
	wantHeard("before the recording", false)
	f.turnOn(recording.File)
	wantHeard("during the recording", true)

	f.room.cfg.Settings = nil // as at a sequencer that lacks the setting
	f.jibri(alice, startStream)
	f.jibri(alice, `action="stop"`)
	for _, stop := range []string{`action="stop"`, `action="stop" recording_mode="file"`} {
		f.jibri(alice, stop)
		f.want(alice, "iq focus error #j not-allowed")
	}
	wantHeard("after the end of a stream", true)

	f.take(f.room.Write(f.now, recording.Field.Of("file").Set(f.recording(recording.File).Ended(f.now, "", "error"))))
	wantHeard("after a failure", false)
	for _, retried := range []bool{false, true} {
		if pass(10 * time.Second); f.recording(recording.File).IsActive() != retried {
			t.Errorf("want retried %t, got %+v", retried, f.recording(recording.File))
		}
	}
	f.turnOn(recording.File)
	wantHeard("after the retry", true)

	if f.send(bob, jitsiEncryption, roomJID, nickOf(bob)); count[SendersChanged](f.other) == 0 {
		t.Error("the sources of who encrypts are not checked again")
	}
	wantHeard("with encryption", false)
}

const (
	pauseFile  = `action="pause" recording_mode="file"`
	resumeFile = `action="resume" recording_mode="file"`
)

func TestRecordingIsPausedAndResumed(t *testing.T) {
	f := newFixture(t, withRecorder)
	f.join(alice, bob)
	f.jibri(alice, startFile)
	f.turnOn(recording.File)
	running, hidden := outputs.Sum(f.room.state.values), f.hiddenOccupant(recording.File)
	const away = " show=away status=The recording is paused."

	f.jibri(alice, pauseFile)
	f.want(bob, hidden+away, focusStatus, "message room json-message")
	if !recording.IsPaused(f.room.state.values) || outputs.Sum(f.room.state.values) == running {
		t.Error("it is not paused, or a ticket from before would pass for a current one")
	}
	f.jibri(alice, pauseFile)
	f.want(alice, "iq focus result #j")

	f.enter(carol, nickOf(carol), "", "")
	if !slices.Contains(f.inbox[carol], hidden+away) {
		t.Errorf("a latecomer got %q", f.inbox[carol])
	}
	if next := make(room.Values).With(recording.NextFile(f.now, f.room.View())...); !recording.IsPaused(next) {
		t.Error("the meeting that an encoder continues is recorded")
	}

	f.jibri(alice, resumeFile)
	f.want(bob, hidden, focusStatus, "message room json-message")

	f.jibri(alice, pauseFile)
	f.jibri(alice, `action="stop"`)
	f.jibri(alice, startFile)
	if recording.IsPaused(f.room.state.values) {
		t.Error("the next recording begins paused")
	}
}

func TestPauseRefusals(t *testing.T) {
	f := newFixture(t, withRecorder)
	f.join(alice, bob)
	refuse := func(from, attrs, condition string) {
		t.Helper()
		f.jibri(from, attrs)
		f.want(from, "iq focus error #j "+condition)
	}
	refuse(alice, pauseFile, "item-not-found")
	refuse(alice, resumeFile, "item-not-found")
	f.jibri(alice, startFile)
	refuse(alice, pauseFile, "unexpected-request")
	f.turnOn(recording.File)
	refuse(bob, pauseFile, "not-allowed")
	refuse(bob, resumeFile, "not-allowed")
	refuse(alice, `action="pause" recording_mode="stream"`, "bad-request")

	for range 100 {
		f.jibri(alice, pauseFile)
		f.jibri(alice, resumeFile)
	}
	refuse(alice, pauseFile, "resource-constraint")
}

func TestObligationEndsAPause(t *testing.T) {
	f := newFixture(t, withRecorder)
	f.join(alice, bob)
	f.jibri(alice, startFile)
	f.turnOn(recording.File)
	f.jibri(alice, pauseFile)
	f.take(f.room.Reconfigure(f.now, module.Settings{"record-required": "*"}, f.room.cfg.Recorder))
	f.now = f.now.Add(2 * time.Second)
	f.take(f.room.Tick(f.now))
	if recording.IsPaused(f.room.state.values) {
		t.Error("a required recording stays paused")
	}
	f.jibri(alice, pauseFile)
	f.want(alice, "iq focus error #j not-allowed")
}
