package module_test

import (
	"slices"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/signaling/module"
	. "github.com/atoll-mesh/atoll/signaling/module/moduletest"
	"github.com/atoll-mesh/atoll/signaling/stanza"
)

const (
	audioOn       = `{"actor":"` + RoomJID + `/alice","enabled":true,"mediaType":"audio"}`
	audioOff      = `{"actor":"` + RoomJID + `/alice","enabled":false,"mediaType":"audio"}`
	audioApproved = `{"approved":true,"mediaType":"audio"}`
	audioRemoved  = `{"mediaType":"audio","removed":true}`
	nobodyListed  = `{"mediaType":"audio","whitelists":{"audio":[],"desktop":[],"video":[]}}`
	bobListed     = `{"mediaType":"audio","whitelists":{"audio":["` + RoomJID + `/bob"],"desktop":[],"video":[]}}`
)

func moderate(mediaType string, attrs ...string) *stanza.Element {
	return stanza.New(stanza.Client, "av_moderation", append(attrs, "mediaType", mediaType)...)
}

func enable(mediaType string) *stanza.Element { return moderate(mediaType, "enable", "true") }

func approve(mediaType string, o module.Occupant) *stanza.Element {
	return moderate(mediaType, "jidToWhitelist", RoomJID+"/"+o.Nick)
}

func wantSources(f *Fixture, o module.Occupant, want ...string) {
	f.Helper()
	var got []string
	for name, source := range map[string]room.Source{
		"audio":        {Name: "0000000b-a0"},
		"camera":       {Name: "0000000b-v0"},
		"screen":       {Name: "0000000b-v1", VideoType: room.Desktop},
		"second video": {Name: "0000000b-v10"},
	} {
		if Component("avmoderation").MaySend(f.Room, o, source) {
			got = append(got, name)
		}
	}
	if slices.Sort(got); !slices.Equal(got, want) {
		f.Errorf("%s may send %q, want %q", o.Nick, got, want)
	}
}

var allSources = []string{"audio", "camera", "screen", "second video"}

func TestModerationVetoesSourcesOfTheUnapproved(t *testing.T) {
	for _, c := range []struct {
		name                      string
		moderated, approved, want []string
	}{
		{"nothing", nil, nil, allSources},
		{"audio", []string{"audio"}, nil, []string{"camera", "screen", "second video"}},
		{"video", []string{"video"}, nil, []string{"audio", "screen"}},
		{"desktop", []string{"desktop"}, nil, []string{"audio", "camera"}},
		{"all", []string{"audio", "video", "desktop"}, nil, nil},
		{"all, audio approved", []string{"audio", "video", "desktop"}, []string{"audio"}, []string{"audio"}},
		{"all, video approved", []string{"audio", "video", "desktop"}, []string{"video"}, []string{"camera"}},
		{"all, desktop approved", []string{"audio", "video", "desktop"}, []string{"desktop"}, []string{"screen"}},
		{"both videos approved", []string{"video", "desktop"}, []string{"video", "desktop"}, allSources},
	} {
		t.Run(c.name, func(t *testing.T) {
			f := NewFixture(t, Component("avmoderation"))
			for _, mediaType := range c.moderated {
				f.Request(Alice, enable(mediaType), Accepted)
				f.Request(Alice, approve(mediaType, Carol), Accepted)
			}
			for _, mediaType := range c.approved {
				f.Request(Alice, approve(mediaType, Bob), Accepted)
			}
			wantSources(f, Bob, c.want...)
			wantSources(f, Alice, allSources...)
		})
	}
}

func TestModerationRefusals(t *testing.T) {
	f := NewFixture(t, Component("avmoderation"))
	f.Request(Bob, enable("audio"), Forbidden)
	f.Request(Bob, approve("audio", Bob), Forbidden)
	f.Request(Alice, enable("smell"), "bad-request: want a mediaType of audio, video or desktop")
	f.Request(Alice, moderate("audio", "enable", "yes"), "bad-request: want enable, jidToWhitelist or jidToBlacklist")
	f.Request(Alice, approve("audio", module.Occupant{Nick: "dave"}), "item-not-found: no such occupant")
}

func TestApprovalIsToldToModeratorsAndThePerson(t *testing.T) {
	f := NewFixture(t, Component("avmoderation"))
	for _, step := range []struct {
		request           *stanza.Element
		alice, bob, carol []string
		bobMaySpeak       bool
	}{
		{approve("audio", Bob), nil, []string{audioApproved}, nil, true}, // asks to unmute
		{approve("audio", Bob), nil, []string{audioApproved}, nil, true},
		{enable("audio"), []string{audioOn, nobodyListed}, []string{audioOn}, []string{audioOn}, false},
		{approve("audio", Bob), []string{bobListed}, []string{audioApproved}, nil, true},
		{enable("audio"), nil, nil, nil, true},
		{
			moderate("audio", "jidToBlacklist", RoomJID+"/bob"),
			[]string{`{"mediaType":"audio","removed":true,"whitelists":{"audio":[],"desktop":[],"video":[]}}`},
			[]string{audioRemoved},
			nil, false,
		},
		{moderate("audio", "enable", "false"), []string{audioOff}, []string{audioOff}, []string{audioOff}, true},
	} {
		f.Now = f.Now.Add(time.Second)
		f.Request(Alice, step.request, Accepted)
		f.WantNotices(Alice, step.alice...)
		f.WantNotices(Bob, step.bob...)
		f.WantNotices(Carol, step.carol...)
		if got := Component("avmoderation").MaySend(f.Room, Bob, room.Source{Name: "0000000b-a0"}); got != step.bobMaySpeak {
			t.Errorf("after %s bob may speak: %v", step.request.Bytes(), got)
		}
	}
}

func TestApprovalsOfThoseWhoLeftAreDropped(t *testing.T) {
	f := NewFixture(t, Component("avmoderation"))
	f.Request(Alice, enable("audio"), Accepted)
	f.Request(Alice, approve("audio", Carol), Accepted)
	f.Occupants = []module.Occupant{Alice, Bob}
	f.Request(Alice, approve("audio", Bob), Accepted)
	f.WantGreeting(Alice, module.Promoted, bobListed)
}

func TestModerationGreeting(t *testing.T) {
	f := NewFixture(t, Component("avmoderation"))
	f.WantGreeting(Bob, module.Resumed)

	f.Request(Alice, enable("audio"), Accepted)
	f.Request(Alice, approve("audio", Bob), Accepted)
	f.WantGreeting(Alice, module.Entered, audioOn, bobListed)
	f.WantGreeting(Bob, module.Resumed, audioOn, audioApproved)
	f.WantGreeting(Carol, module.Entered, audioOn)
	f.WantGreeting(Carol, module.Resumed, audioOn, audioRemoved)

	f.Request(Alice, moderate("audio", "enable", "false"), Accepted)
	f.WantGreeting(Bob, module.Entered)
	f.WantGreeting(Bob, module.Resumed, audioOff)
}
