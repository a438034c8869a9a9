package module

import (
	"fmt"
	"strconv"
	"strings"
	"testing"

	"github.com/atoll-mesh/atoll/signaling/stanza"
)

func setMetadata(key, data string) *stanza.Element {
	return stanza.New(nsJitmeet, "room_metadata").WithText(fmt.Sprintf(`{"key":%q,"data":%s}`, key, data))
}

func TestMetadataRequests(t *testing.T) {
	const (
		tooLong   = "resource-constraint: a key has at most 64 bytes, and its data 2048"
		malformed = "bad-request: want a JSON object with a key and data"
	)
	text := func(size int) string { return strconv.Quote(strings.Repeat("x", size-2)) }
	for _, c := range []struct {
		name    string
		from    Occupant
		request *stanza.Element
		want    string
	}{
		{"no moderator", bob, setMetadata("k", "1"), forbidden},
		{"key of 64 bytes", alice, setMetadata(strings.Repeat("k", 64), "1"), accepted},
		{"key of 65 bytes", alice, setMetadata(strings.Repeat("k", 65), "1"), tooLong},
		{"data of 2048 bytes without its spaces", alice, setMetadata("k", "[ "+text(2046)+" ]"), accepted},
		{"data of 2049 bytes", alice, setMetadata("k", text(2049)), tooLong},
		{"no key", alice, setMetadata("", "1"), malformed},
		{"no data", alice, stanza.New(nsJitmeet, "room_metadata").WithText(`{"key":"k"}`), malformed},
		{"no JSON", alice, setMetadata("k", "{"), malformed},
		{"TURN servers", alice, setMetadata("services", "[]"), "not-allowed: only the server sets services"},
		{"moderators", alice, setMetadata("moderators", "[]"), "not-allowed: only the server sets moderators"},
	} {
		t.Run(c.name, func(t *testing.T) { newFixture(t, component("metadata")).request(c.from, c.request, c.want) })
	}
}

func TestFullMetadataTakesOnlyKnownKeys(t *testing.T) {
	f := newFixture(t, component("metadata"))
	for i := range 32 {
		f.request(alice, setMetadata(strconv.Itoa(i), "1"), accepted)
	}
	f.request(alice, setMetadata("k", "1"), "resource-constraint: the metadata has at most 32 keys")
	f.request(alice, setMetadata("7", "2"), accepted)
}

func TestMetadataIsSentWhole(t *testing.T) {
	const whole = `{"metadata":{"a":1,"b":{"c":[true]}}}`
	f := newFixture(t, component("metadata"))
	f.wantGreeting(bob, Entered)
	f.commit(fieldMetadata.Of("malformed").Set("{"))
	f.request(alice, setMetadata("a", "1"), accepted)
	f.request(alice, setMetadata("b", `{"c": [true]}`), accepted)
	f.wantNotices(bob, whole)
	f.wantGreeting(bob, Entered, whole)
	f.wantGreeting(bob, Resumed, whole)
	f.wantGreeting(bob, Promoted)
}

func TestModerationForcesStartMutedWhileItIsOn(t *testing.T) {
	const startMuted = `{"metadata":{"startMuted":{"audio":%v,"video":%v}}}`
	for _, c := range []struct {
		moderated    moderation
		audio, video bool // as a moderator chose
		whileOn      string
	}{
		{audioModeration, false, false, fmt.Sprintf(startMuted, true, false)},
		{audioModeration, false, true, fmt.Sprintf(startMuted, true, true)},
		{videoModeration, false, false, fmt.Sprintf(startMuted, false, true)},
		{videoModeration, true, true, fmt.Sprintf(startMuted, true, true)},
	} {
		f := newFixture(t, component("metadata"))
		f.request(alice, setMetadata("startMuted", encodeJSON(object{"audio": c.audio, "video": c.video})), accepted)
		f.commit(c.moderated.Field.Set(true), c.moderated.actor.Set(alice.Nick))
		f.wantNotices(bob, c.whileOn)
		f.commit(c.moderated.Field.Set(false))
		f.wantNotices(bob, fmt.Sprintf(startMuted, c.audio, c.video))
	}
}

func TestPermissionsRestrictChat(t *testing.T) {
	for _, c := range []struct{ permissions, toAll, toParticipant string }{
		{`{}`, accepted, accepted},
		{`"malformed"`, accepted, accepted},
		{`{"groupChatRestricted":true}`, "not-allowed: only moderators may write to everybody", accepted},
		{`{"privateChatRestricted":true}`, accepted, "not-allowed: private messages may only go to moderators"},
	} {
		f := newFixture(t, component("metadata"))
		f.request(alice, setMetadata("permissions", c.permissions), accepted)
		for _, message := range []struct {
			from Occupant
			to   *Occupant
			want string
		}{{bob, nil, c.toAll}, {bob, &carol, c.toParticipant}, {bob, &alice, accepted}, {alice, nil, accepted}, {alice, &bob, accepted}} {
			if got := describe(f.room.MaySay(message.from, message.to)); got != message.want {
				t.Errorf("%s: %s to %v: %q, want %q", c.permissions, message.from.Nick, message.to, got, message.want)
			}
		}
	}
}

func TestOnlyModeratorsAreToldOfTheirPermissions(t *testing.T) {
	if e := (Room{}).Permissions(Occupant{}); e != nil {
		t.Errorf("a participant gets %s", e.Bytes())
	}
	if got := string((Room{}).Permissions(Occupant{Moderator: true}).Bytes()); !strings.Contains(got, `name="send-groupchat" val="true"`) {
		t.Errorf("a moderator gets %s", got)
	}
}
