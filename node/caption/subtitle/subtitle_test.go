package subtitle

import (
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/atoll-mesh/atoll/node/caption"
	"github.com/atoll-mesh/atoll/node/media/backchannel"
	"github.com/atoll-mesh/atoll/node/part"
)

type fakeRelay struct {
	part.Base
	said []backchannel.Caption
}

func (r *fakeRelay) Say(_ time.Time, c backchannel.Caption) { r.said = append(r.said, c) }

func TestViewersGetNeitherTypistsNorEncryptedText(t *testing.T) {
	viewers := new(fakeRelay)
	r := new(part.Room)
	r.Parts = append(Parts(r), viewers)
	feed := caption.NewFeed(r, func(caption.Caption) {})

	feed.Publish(time.Time{}, caption.Caption{ID: "1", Name: "Ada", Language: "en", Text: "spoken", Interim: true})
	feed.Publish(time.Time{}, caption.Caption{ID: "2", Name: "Bob", Text: "typed", Typed: true})
	feed.Publish(time.Time{}, caption.Caption{ID: "3", Text: "c2VjcmV0", Typed: true, Sealed: true})

	want := []backchannel.Caption{
		{ID: "1", Name: "Ada", Language: "en", Text: "spoken", Interim: true},
		{ID: "2", Text: "typed", Typed: true},
	}
	if diff := cmp.Diff(want, viewers.said); diff != "" {
		t.Error(diff)
	}
}
