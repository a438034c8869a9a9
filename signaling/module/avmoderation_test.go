package module

import (
	"slices"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/signaling/stanza"
)

const (
	audioOn       = `{"actor":"` + roomJID + `/alice","enabled":true,"mediaType":"audio"}`
	audioOff      = `{"actor":"` + roomJID + `/alice","enabled":false,"mediaType":"audio"}`
	audioApproved = `{"approved":true,"mediaType":"audio"}`
	audioRemoved  = `{"mediaType":"audio","removed":true}`
	nobodyListed  = `{"mediaType":"audio","whitelists":{"audio":[],"desktop":[],"video":[]}}`
	bobListed     = `{"mediaType":"audio","whitelists":{"audio":["` + roomJID + `/bob"],"desktop":[],"video":[]}}`
)

func moderate(mediaType string, attrs ...string) *stanza.Element {
	return stanza.New(stanza.Client, "av_moderation", append(attrs, "mediaType", mediaType)...)
}

func enable(mediaType string) *stanza.Element { return moderate(mediaType, "enable", "true") }

func approve(mediaType string, o Occupant) *stanza.Element {
	return moderate(mediaType, "jidToWhitelist", roomJID+"/"+o.Nick)
}

func (f *fixture) wantSources(o Occupant, want ...string) {
	f.Helper()
	var got []string
	for name, source := range map[string]room.Source{
		"audio":        {Name: "0000000b-a0"},
		"camera":       {Name: "0000000b-v0"},
		"screen":       {Name: "0000000b-v1", VideoType: room.Desktop},
		"second video": {Name: "0000000b-v10"},
	} {
		if component("avmoderation").MaySend(f.room, o, source) {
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
			f := newFixture(t, component("avmoderation"))
			for _, mediaType := range c.moderated {
				f.request(alice, enable(mediaType), accepted)
				f.request(alice, approve(mediaType, carol), accepted)
			}
			for _, mediaType := range c.approved {
				f.request(alice, approve(mediaType, bob), accepted)
			}
			f.wantSources(bob, c.want...)
			f.wantSources(alice, allSources...)
		})
	}
}

func TestModerationRefusals(t *testing.T) {
	f := newFixture(t, component("avmoderation"))
	f.request(bob, enable("audio"), forbidden)
	f.request(bob, approve("audio", bob), forbidden)
	f.request(alice, enable("smell"), "bad-request: want a mediaType of audio, video or desktop")
	f.request(alice, moderate("audio", "enable", "yes"), "bad-request: want enable, jidToWhitelist or jidToBlacklist")
	f.request(alice, approve("audio", Occupant{Nick: "dave"}), "item-not-found: no such occupant")
}

func TestApprovalIsToldToModeratorsAndThePerson(t *testing.T) {
	f := newFixture(t, component("avmoderation"))
	for _, step := range []struct {
		request           *stanza.Element
		alice, bob, carol []string
		bobMaySpeak       bool
	}{
		{approve("audio", bob), nil, []string{audioApproved}, nil, true}, // asks to unmute
		{approve("audio", bob), nil, []string{audioApproved}, nil, true},
		{enable("audio"), []string{audioOn, nobodyListed}, []string{audioOn}, []string{audioOn}, false},
		{approve("audio", bob), []string{bobListed}, []string{audioApproved}, nil, true},
		{enable("audio"), nil, nil, nil, true},
		{
			moderate("audio", "jidToBlacklist", roomJID+"/bob"),
			[]string{`{"mediaType":"audio","removed":true,"whitelists":{"audio":[],"desktop":[],"video":[]}}`},
			[]string{audioRemoved},
			nil, false,
		},
		{moderate("audio", "enable", "false"), []string{audioOff}, []string{audioOff}, []string{audioOff}, true},
	} {
		f.now = f.now.Add(time.Second)
		f.request(alice, step.request, accepted)
		f.wantNotices(alice, step.alice...)
		f.wantNotices(bob, step.bob...)
		f.wantNotices(carol, step.carol...)
		if got := component("avmoderation").MaySend(f.room, bob, room.Source{Name: "0000000b-a0"}); got != step.bobMaySpeak {
			t.Errorf("after %s bob may speak: %v", step.request.Bytes(), got)
		}
	}
}

func TestApprovalsOfThoseWhoLeftAreDropped(t *testing.T) {
	f := newFixture(t, component("avmoderation"))
	f.request(alice, enable("audio"), accepted)
	f.request(alice, approve("audio", carol), accepted)
	f.occupants = []Occupant{alice, bob}
	f.request(alice, approve("audio", bob), accepted)
	f.wantGreeting(alice, Promoted, bobListed)
}

func TestModerationGreeting(t *testing.T) {
	f := newFixture(t, component("avmoderation"))
	f.wantGreeting(bob, Resumed)

	f.request(alice, enable("audio"), accepted)
	f.request(alice, approve("audio", bob), accepted)
	f.wantGreeting(alice, Entered, audioOn, bobListed)
	f.wantGreeting(bob, Resumed, audioOn, audioApproved)
	f.wantGreeting(carol, Entered, audioOn)
	f.wantGreeting(carol, Resumed, audioOn, audioRemoved)

	f.request(alice, moderate("audio", "enable", "false"), accepted)
	f.wantGreeting(bob, Entered)
	f.wantGreeting(bob, Resumed, audioOff)
}
