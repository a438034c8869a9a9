package module_test

import (
	"fmt"
	"strconv"
	"strings"
	"testing"

	"github.com/atoll-mesh/atoll/signaling/module"
	. "github.com/atoll-mesh/atoll/signaling/module/moduletest"
	"github.com/atoll-mesh/atoll/signaling/stanza"
)

func setMetadata(key, data string) *stanza.Element {
	return stanza.New(module.NSJitmeet, "room_metadata").WithText(fmt.Sprintf(`{"key":%q,"data":%s}`, key, data))
}

func TestMetadataRequests(t *testing.T) {
	const (
		tooLong   = "resource-constraint: a key has at most 64 bytes, and its data 2048"
		malformed = "bad-request: want a JSON object with a key and data"
	)
	text := func(size int) string { return strconv.Quote(strings.Repeat("x", size-2)) }
	for _, c := range []struct {
		name    string
		from    module.Occupant
		request *stanza.Element
		want    string
	}{
		{"no moderator", Bob, setMetadata("k", "1"), Forbidden},
		{"key of 64 bytes", Alice, setMetadata(strings.Repeat("k", 64), "1"), Accepted},
		{"key of 65 bytes", Alice, setMetadata(strings.Repeat("k", 65), "1"), tooLong},
		{"data of 2048 bytes without its spaces", Alice, setMetadata("k", "[ "+text(2046)+" ]"), Accepted},
		{"data of 2049 bytes", Alice, setMetadata("k", text(2049)), tooLong},
		{"no key", Alice, setMetadata("", "1"), malformed},
		{"no data", Alice, stanza.New(module.NSJitmeet, "room_metadata").WithText(`{"key":"k"}`), malformed},
		{"no JSON", Alice, setMetadata("k", "{"), malformed},
		{"TURN servers", Alice, setMetadata("services", "[]"), "not-allowed: only the server sets services"},
		{"moderators", Alice, setMetadata("moderators", "[]"), "not-allowed: only the server sets moderators"},
	} {
		t.Run(c.name, func(t *testing.T) { NewFixture(t, Component("metadata")).Request(c.from, c.request, c.want) })
	}
}

func TestFullMetadataTakesOnlyKnownKeys(t *testing.T) {
	f := NewFixture(t, Component("metadata"))
	for i := range 32 {
		f.Request(Alice, setMetadata(strconv.Itoa(i), "1"), Accepted)
	}
	f.Request(Alice, setMetadata("k", "1"), "resource-constraint: the metadata has at most 32 keys")
	f.Request(Alice, setMetadata("7", "2"), Accepted)
}

func TestMetadataIsSentWhole(t *testing.T) {
	const whole = `{"metadata":{"a":1,"b":{"c":[true]}}}`
	f := NewFixture(t, Component("metadata"))
	f.WantGreeting(Bob, module.Entered)
	f.Commit(module.FieldMetadata.Of("malformed").Set("{"))
	f.Request(Alice, setMetadata("a", "1"), Accepted)
	f.Request(Alice, setMetadata("b", `{"c": [true]}`), Accepted)
	f.WantNotices(Bob, whole)
	f.WantGreeting(Bob, module.Entered, whole)
	f.WantGreeting(Bob, module.Resumed, whole)
	f.WantGreeting(Bob, module.Promoted)
}

func TestModerationForcesStartMutedWhileItIsOn(t *testing.T) {
	const startMuted = `{"metadata":{"startMuted":{"audio":%v,"video":%v}}}`
	for _, c := range []struct {
		moderated    module.Moderation
		audio, video bool // as a moderator chose
		whileOn      string
	}{
		{module.AudioModeration, false, false, fmt.Sprintf(startMuted, true, false)},
		{module.AudioModeration, false, true, fmt.Sprintf(startMuted, true, true)},
		{module.VideoModeration, false, false, fmt.Sprintf(startMuted, false, true)},
		{module.VideoModeration, true, true, fmt.Sprintf(startMuted, true, true)},
	} {
		f := NewFixture(t, Component("metadata"))
		f.Request(Alice, setMetadata("startMuted", module.EncodeJSON(module.Object{"audio": c.audio, "video": c.video})), Accepted)
		f.Commit(c.moderated.Field.Set(true), c.moderated.Actor.Set(Alice.Nick))
		f.WantNotices(Bob, c.whileOn)
		f.Commit(c.moderated.Field.Set(false))
		f.WantNotices(Bob, fmt.Sprintf(startMuted, c.audio, c.video))
	}
}

func TestPermissionsRestrictChat(t *testing.T) {
	for _, c := range []struct{ permissions, toAll, toParticipant string }{
		{`{}`, Accepted, Accepted},
		{`"malformed"`, Accepted, Accepted},
		{`{"groupChatRestricted":true}`, "not-allowed: only moderators may write to everybody", Accepted},
		{`{"privateChatRestricted":true}`, Accepted, "not-allowed: private messages may only go to moderators"},
	} {
		f := NewFixture(t, Component("metadata"))
		f.Request(Alice, setMetadata("permissions", c.permissions), Accepted)
		for _, message := range []struct {
			from module.Occupant
			to   *module.Occupant
			want string
		}{{Bob, nil, c.toAll}, {Bob, &Carol, c.toParticipant}, {Bob, &Alice, Accepted}, {Alice, nil, Accepted}, {Alice, &Bob, Accepted}} {
			if got := Describe(f.Room.MaySay(message.from, message.to)); got != message.want {
				t.Errorf("%s: %s to %v: %q, want %q", c.permissions, message.from.Nick, message.to, got, message.want)
			}
		}
	}
}

func TestOnlyModeratorsAreToldOfTheirPermissions(t *testing.T) {
	if e := (module.Room{}).Permissions(module.Occupant{}); e != nil {
		t.Errorf("a participant gets %s", e.Bytes())
	}
	if got := string((module.Room{}).Permissions(module.Occupant{Moderator: true}).Bytes()); !strings.Contains(got, `name="send-groupchat" val="true"`) {
		t.Errorf("a moderator gets %s", got)
	}
}
