package module

import (
	"testing"
	"time"
)

func standingIn(o Occupant) Occupant {
	o.Moderator, o.StandIn = true, true
	return o
}

func TestStandInKeepsNoKey(t *testing.T) {
	f := newFixture(t, component("broadcast"))
	f.request(alice, broadcastRequest("create-keys"), accepted)
	f.occupants = []Occupant{standingIn(bob), standingIn(carol)}
	f.request(standingIn(bob), broadcastRequest("create-keys"), accepted)
	f.wantGreeting(standingIn(bob), Promoted, `{"on":false,"streamKey":"","viewerKey":"","withheld":true}`)
	if holdsKeys(f.room.State, standingIn(bob)) {
		t.Error("removing the stand-in would replace the host's keys")
	}

	f.request(standingIn(bob), broadcastRequest("replace-viewer-key"), accepted)
	f.wantNotices(bob, `{"on":false,"streamKey":"","viewerKey":"secret3","withheld":true}`)
	f.wantNotices(carol, `{"on":false,"streamKey":"","viewerKey":"","withheld":true}`)

	f.module = standIns
	f.occupants = []Occupant{alice, standingIn(bob)} // her connection is lost
	if !standIns.Next(f.room).IsZero() {
		t.Error("the key is withdrawn while its maker stands in")
	}
	f.occupants = []Occupant{alice, bob}
	f.tick()
	if stream, viewer := StreamKey(f.room.State), ViewerKey(f.room.State); stream != "secret1" || viewer != "secret4" || !standIns.Next(f.room).IsZero() {
		t.Errorf("after the host's return the keys are %s and %s", stream, viewer)
	}
}

func TestStandInKeepsNoLink(t *testing.T) {
	f := newFixture(t, standIns)
	var holder string
	InputRecorder.Set(f.room, Recorder{Link: func(_ time.Time, _, to string) RecordingLink {
		holder = to
		return RecordingLink{}
	}})
	record := func(by Occupant) {
		file := FieldRecording.Decode(beginRecording(f.now, f.room, File, by, "").Value)
		file.Began = true
		f.commit(FieldRecording.Of(string(File)).Set(file.Ended(f.now, by.Nick, "")))
	}
	getsLink := func(o Occupant) bool { return len(recording.Greet(f.room, o, Greeting{Occasion: Promoted})) > 0 }

	record(alice)
	if getsLink(standingIn(bob)) || !getsLink(alice) {
		t.Error("the link to the host's recording goes to the wrong one")
	}
	user := standingIn(bob)
	user.User = "his login"
	record(user)
	if getsLink(standingIn(carol)) || !getsLink(user) {
		t.Error("the link to the stand-in's recording goes to the wrong one")
	}
	f.tick()
	if got := RevokedHolder(f.room.State, fieldRemoval.Of(bob.Person).Key); got != holder || !standIns.Next(f.room).IsZero() {
		t.Errorf("the host's return revokes %q, want %q", got, holder)
	}
}
