package focus

import (
	"bytes"
	"testing"

	"github.com/atoll-mesh/atoll/cascade/session"
)

// invitedWithSCTP returns a fixture whose client supports SCTP, and the offer that it was sent.
func invitedWithSCTP(t *testing.T) (*fixture, []byte) {
	b := newFixture(t)
	b.p.Import(session.Jingle{Features: []string{featureAudio, featureVideo, featureSCTP}})
	transport := testTransport()
	transport.SCTP = true
	effects := b.p.Invite(b.now, transport)
	b.take(effects)
	return b, effects[0].(Send).Stanza
}

func TestOfferWithSCTP(t *testing.T) {
	b, offer := invitedWithSCTP(t)
	b.golden("offer_sctp.xml", offer)
	if bytes.Contains(offer, []byte("web-socket")) {
		t.Error("a client that prefers the WebSocket would try it again")
	}
}

func TestAnswerToSCTP(t *testing.T) {
	const transport = `<transport xmlns="urn:xmpp:jingle:transports:ice-udp:1"><sctpmap number="5000" xmlns="` + nsSCTP + `"/></transport>`
	for name, c := range map[string]struct {
		content  string
		declined bool
	}{
		"as lib-jitsi-meet": {content: `<content creator="responder" name="data">` + transport + `</content>`},
		"with description":  {content: `<content name="data"><description media="application" xmlns="` + nsRTP + `"/>` + transport + `</content>`},
		"rejected":          {`<content name="data" senders="rejected">` + transport + `</content>`, true},
		"left out":          {"", true},
	} {
		t.Run(name, func(t *testing.T) {
			b, _ := invitedWithSCTP(t)
			b.jingle("session-accept", acceptContents+c.content)
			want := accepted(b.p.sid)
			want.SCTPDeclined = c.declined
			b.wantResult(want)
			if b.p.SupportsSCTP() == c.declined {
				t.Errorf("SupportsSCTP is %v", c.declined)
			}
		})
	}
}

func TestSCTPIsRememberedWithoutASession(t *testing.T) {
	old, _ := invitedWithSCTP(t)
	old.p.Terminate(old.now, "expired")
	b := newFixture(t)
	b.p.Import(old.p.Export())
	if !b.p.UsesSCTP() {
		t.Error("the next node would offer the WebSocket")
	}
}
