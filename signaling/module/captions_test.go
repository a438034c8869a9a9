package module

import (
	"testing"

	"github.com/atoll-mesh/atoll/signaling/stanza"
)

func TestStoppedCaptionsStayStopped(t *testing.T) {
	f := newFixture(t, captions)
	start := func(language string) *stanza.Element {
		return stanza.New(NSCaptions, "captions", "action", "start", "language", language)
	}
	f.request(bob, start("de"), forbidden)
	f.request(alice, start("de\nen"), "bad-request: want a language such as de or en-US")
	f.request(alice, start("de"), accepted)
	on, off := FieldCaptions.Set(CurrentCaptions(f.room.State)), StopCaptions(f.room.State, "alice")[0]
	if FieldCaptions.Get(merge(on, off)).On || FieldCaptions.Get(merge(off, on)).On {
		t.Error("they run again after a partition")
	}
	if OutputSum(f.room.State) == OutputSum(merge(off)) {
		t.Error("a state from before the stop does not count as outdated")
	}
	if f.commit(ForgetOutputs(f.now, f.room.State)...); CurrentCaptions(f.room.State).On {
		t.Error("an outdated state resumes them")
	}
}

func TestCaptionsStopInAnEncryptedMeeting(t *testing.T) {
	f := newFixture(t, captions)
	f.request(alice, stanza.New(NSCaptions, "captions", "action", "start"), accepted)
	f.commit(FieldEncryption.Set(Encryption{Check: "AAAAAAAAAAAAAAAAAAAAAA", Since: f.now.UnixMilli()}))
	if f.tick(); CurrentCaptions(f.room.State).On {
		t.Error("they go on")
	}
}
