package focus

import (
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/signaling/stanza"
)

const restartRequest = `<reason><success/><text>restart required</text></reason>` +
	`<bridge-session id="b1" restart="true" xmlns="http://jitsi.org/protocol/focus"/>`

func TestRestart(t *testing.T) {
	b := inCall(t)
	old := b.p.sid
	b.jingle("session-terminate", restartRequest)
	b.wantResult(Terminated{SID: old, Restart: true, Reason: "success"})
	if b.p.Active() || len(b.p.Sources()) != 0 {
		t.Error("the old session is not over")
	}
	b.take(b.p.Invite(b.now, testTransport()))
	jingle := b.sent[0].Child(nsJingle, "jingle")
	if len(b.sent) != 1 || jingle.Attr("action") != "session-initiate" || jingle.Attr("sid") == old {
		t.Fatalf("no fresh session: %s", b.texts())
	}
	b.jingleFor(old, "source-remove", sourceContent("video", cameraStreams(11)))
	b.wantError("item-not-found")
	b.jingle("session-accept", acceptContents)
	b.wantResult(accepted(b.p.sid))
}

func TestClientEndsTheSession(t *testing.T) {
	for name, c := range map[string]struct {
		children string
		want     Terminated
	}{
		"no restart": {
			`<reason><success/></reason><bridge-session id="b1" restart="false" xmlns="http://jitsi.org/protocol/focus"/>`,
			Terminated{Reason: "success"},
		},
		"bare":       {``, Terminated{}},
		"other":      {`<reason><connectivity-error/></reason>`, Terminated{Reason: "connectivity-error"}},
		"unaccepted": {restartRequest, Terminated{Restart: true, Reason: "success"}},
	} {
		t.Run(name, func(t *testing.T) {
			b := inCall(t)
			if name == "unaccepted" {
				b = invited(t)
			}
			c.want.SID = b.p.sid
			b.jingle("session-terminate", c.children)
			b.wantResult(c.want)
			b.take(b.p.Terminate(b.now, "success"))
			if len(b.sent) != 0 {
				t.Errorf("terminated twice: %s", b.texts())
			}
		})
	}
}

func TestUnknownSession(t *testing.T) {
	b := newFixture(t)
	b.jingleFor("x", "session-terminate", restartRequest)
	b.wantError("item-not-found")
	if b.sent[0].Child("*", "error").Child(nsJingleError, "unknown-session") == nil {
		t.Errorf("the client is not told that the session is unknown: %s", b.texts())
	}
	b = inCall(t)
	b.jingleFor("x", "source-add", "")
	b.wantError("item-not-found")
}

func TestOutOfOrder(t *testing.T) {
	b := invited(t)
	b.jingle("source-add", sourceContent("video", cameraSources))
	b.wantError("unexpected-request")
	if b.sent[0].Child("*", "error").Child(nsJingleError, "out-of-order") == nil {
		t.Errorf("no reason given: %s", b.texts())
	}
	b = inCall(t)
	for _, action := range []string{"content-modify", "transport-replace", "session-initiate", ""} {
		b.jingle(action, "")
		b.wantError("feature-not-implemented")
	}
}

func TestEveryRequestIsAnswered(t *testing.T) {
	b := inCall(t)
	for child, want := range map[string]string{
		`<dial xmlns="urn:xmpp:rayo:1"/>`:                                  "service-unavailable",
		`<jibri action="start" xmlns="http://jitsi.org/protocol/jibri"/>`:  "service-unavailable",
		`<mute jid="x" xmlns="http://jitsi.org/jitmeet/smell">true</mute>`: "service-unavailable",
		`<jingle xmlns="urn:xmpp:jingle:0"/>`:                              "service-unavailable",
		``:                                                                 "bad-request",
		`<jingle xmlns="urn:xmpp:jingle:1"/><x xmlns="urn:xmpp:jingle:1"/>`: "bad-request",
	} {
		b.iq("set", "q1", child)
		b.wantError(want)
	}
	b.iq("get", "q1", `<jingle action="session-terminate" sid="`+b.p.sid+`" xmlns="urn:xmpp:jingle:1"/>`)
	b.wantError("service-unavailable")
	b.iq("get", "q1", `<ping xmlns="urn:xmpp:ping"/>`)
	b.wantResult()
	b.iq("get", "q1", `<query node="n" xmlns="http://jabber.org/protocol/disco#info"/>`)
	b.wantResult()
	if b.sent[0].Child(nsDisco, "query").Attr("node") != "n" {
		t.Errorf("no disco#info: %s", b.texts())
	}
}

// A response counts only if it comes from the client and has a pending id.
func TestAnswersAreMatchedWithTheirSender(t *testing.T) {
	b := newFixture(t)
	b.take(b.p.Joined(b.now, clientCaps))
	id := b.sent[0].Attr("id")
	b.iqFrom("478dfae7-0000@meet.test/x", "result", id, disco(featureRewriting))
	b.wantEffects()
	b.iq("result", id+"0", disco(featureRewriting))
	b.wantEffects()
	if b.p.featuresKnown {
		t.Fatal("accepted features from another JID")
	}
	b.iq("result", id, disco(featureAudio, featureVideo))
	b.wantEffects(Features{Names: []string{featureAudio, featureVideo}})
	b.iq("result", id, disco(featureRewriting))
	b.wantEffects()
	b.iqFrom("478dfae7-0000@meet.test/x", "set", "q1", `<jingle xmlns="urn:xmpp:jingle:1"/>`)
	if len(b.sent)+len(b.rest) != 0 {
		t.Errorf("answered another JID: %s", b.texts())
	}
}

func TestRejectedInvitation(t *testing.T) {
	b := newFixture(t)
	b.take(b.p.Joined(b.now, Caps{}))
	b.take(b.p.Invite(b.now, testTransport()))
	sid := b.p.sid
	b.iq("error", b.sent[0].Attr("id"), `<error type="cancel"><service-unavailable xmlns="`+stanza.Errors+`"/></error>`)
	b.wantEffects(Rejected{"session-initiate", "service-unavailable"})
	b.jingleFor(sid, "session-accept", acceptContents)
	b.wantError("item-not-found")
	if !b.p.Next().IsZero() {
		t.Error("a timer is pending after the rejection")
	}
}

func TestLateErrorOfAnOldSessionIsIgnored(t *testing.T) {
	b := newFixture(t)
	b.take(b.p.Joined(b.now, Caps{}))
	b.take(b.p.Invite(b.now, testTransport()))
	id := b.sent[0].Attr("id")
	b.take(b.p.Invite(b.now, testTransport()))
	b.iq("error", id, `<error type="cancel"/>`)
	b.wantEffects()
	b.jingle("session-accept", acceptContents)
	b.wantResult(accepted(b.p.sid))
}

func TestPendingRequestsAreBounded(t *testing.T) {
	b := inCall(t)
	for range 10 * maxPending {
		b.p.RestartICE(b.now, testTransport())
	}
	if len(b.p.pending) > maxPending {
		t.Errorf("%d pending requests", len(b.p.pending))
	}
	b.tick(time.Hour)
	if len(b.rest) != maxPending || len(b.p.pending) != 0 {
		t.Errorf("%d timeouts, %d pending", len(b.rest), len(b.p.pending))
	}
}
