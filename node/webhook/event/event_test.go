package event

import (
	"encoding/base64"
	"testing"
	"time"
)

// The values are the test vector of the Standard Webhooks libraries.
func TestSignatureMatchesThePublishedVector(t *testing.T) {
	key, err := base64.StdEncoding.DecodeString("MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw")
	if err != nil {
		t.Fatal(err)
	}
	const want = "v1,g0hM9SsE+OTPJTGt/tmIKtSyZlE3uFJELVlNIOLJ1OE="
	if got := Sign(key, "msg_p5jXN8AQM9LWM0D4loKWxJek", 1614265330, []byte(`{"test": 2432232314}`)); got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

// Nodes of different releases report the same events, and receivers parse them.
func TestFormatIsStable(t *testing.T) {
	at := time.Date(2026, 3, 4, 11, 0, 0, 123456789, time.FixedZone("", 3600))
	e := New(ParticipantLeft, "s", at, Data{Room: "r@conference.localhost", Meeting: "m", Participant: "0123abcd", Session: "s", Reason: "left"})
	const body = `{"type":"participant.left","timestamp":"2026-03-04T10:00:00.123Z",` +
		`"data":{"room":"r@conference.localhost","meeting":"m","participant":"0123abcd","session":"s","reason":"left"}}`
	if e.ID != "msg_5f83efcb01cbb6b0943063b9" || string(e.Body()) != body {
		t.Errorf("%s: %s", e.ID, e.Body())
	}
}
