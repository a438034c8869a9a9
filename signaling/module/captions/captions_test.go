package captions_test

import (
	"testing"

	"github.com/atoll-mesh/atoll/signaling/module"
	"github.com/atoll-mesh/atoll/signaling/module/captions"
	. "github.com/atoll-mesh/atoll/signaling/module/moduletest"
	"github.com/atoll-mesh/atoll/signaling/module/outputs"
	"github.com/atoll-mesh/atoll/signaling/stanza"
)

func TestStoppedCaptionsStayStopped(t *testing.T) {
	f := NewFixture(t, captions.Module)
	start := func(language string) *stanza.Element {
		return stanza.New(captions.Namespace, "captions", "action", "start", "language", language)
	}
	f.Request(Bob, start("de"), Forbidden)
	f.Request(Alice, start("de\nen"), "bad-request: want a language such as de or en-US")
	f.Request(Alice, start("de"), Accepted)
	on, off := captions.Field.Set(captions.Current(f.Room.State)), captions.Stop(f.Room.State, "alice")[0]
	if captions.Field.Get(Merge(on, off)).On || captions.Field.Get(Merge(off, on)).On {
		t.Error("they run again after a partition")
	}
	if outputs.Sum(f.Room.State) == outputs.Sum(Merge(off)) {
		t.Error("a state from before the stop does not count as outdated")
	}
	if f.Commit(outputs.Forget(f.Now, f.Room.State)...); captions.Current(f.Room.State).On {
		t.Error("an outdated state resumes them")
	}
}

func TestCaptionsStopInAnEncryptedMeeting(t *testing.T) {
	f := NewFixture(t, captions.Module)
	f.Request(Alice, stanza.New(captions.Namespace, "captions", "action", "start"), Accepted)
	f.Commit(module.FieldEncryption.Set(module.Encryption{Check: "AAAAAAAAAAAAAAAAAAAAAA", Since: f.Now.UnixMilli()}))
	if f.Tick(); captions.Current(f.Room.State).On {
		t.Error("they go on")
	}
}
