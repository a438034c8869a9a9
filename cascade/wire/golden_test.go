package wire

import (
	"encoding/hex"
	"flag"
	"fmt"
	"net/netip"
	"os"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/tools/testfile"
)

var update = flag.Bool("update", false, "rewrite the golden file of the newest version, which must not have been released")

var addresses = cmp.Comparer(func(a, b netip.AddrPort) bool { return a == b })

// samples returns one frame of every type with every field set, and one of every message and operation.
func samples() []Frame { return append(goldenSamples(Version), sampleFeature) }

// goldenSamples returns the frames of a version's golden file.
func goldenSamples(version uint16) []Frame {
	if version < 19 {
		return samplesOf18()
	}
	return append(samplesOf18(), samplesSince19...)
}

// samplesSince19 has the frames that version 18 lacks, and older frames with a field that was appended since.
var samplesSince19 = []Frame{
	// In the order of their type numbers.
	LinkChanges{
		Rows:    []LinkRow{{Node: nodeA, RTT: time.Second, Loss: 25, Up: true, MinRTT: time.Millisecond, Media: true}},
		Removed: []identity.Name{"bbbbbbbbbb"},
	},
	Census{Capacity: Capacity{Cores: 8, Forecast: 300, NoViewers: true}, Rooms: []RoomCount{{Key: 1 << 63, Weight: 35}}},
	Checkpoints{List: []Checkpoint{{Meeting: 1, At: 2, Phase: Ended}}, Repeat: true},
	Receiving{Room: "r", On: true},
	SessionProbe{ID: 7, Address: "aaaaaaaaaa-0123456789abcdef", Routing: true},
	SessionsAdopted{Tokens: []string{"aaaaaaaaaa-0123456789abcdefsecret"}},
	Offsite{Standby: nodeA, Frame: []byte("frame")},
}

func samplesOf18() []Frame {
	all := append(firstSamples(),
		Speaking{Room: "demo@conference.example.org", Sources: []room.SourceName{"478dfae7-a0"}},
		Backup{Room: "r", Sub: 5, Via: "cccccccccc"},
		Routed{Room: "r", Sub: 5, Path: []identity.Name{"aaaaaaaaaa", "bbbbbbbbbb", "cccccccccc", "dddddddddd"}},
		Bindings{Rules: []Binding{{Pattern: "clinic/*", Regions: []string{"ch", "eu"}}}, Own: []Binding{{Pattern: "board", Regions: []string{"eu"}}}},
		Departed{Room: "r", Endpoint: "478dfae7", Epoch: 257, Joined: 1 << 50, Expires: 1 << 51},
	)
	guest := room.Guest{Nick: "478dfae7", JID: "0123abcd-x@example.org/r", Name: "Ada", Email: "ada@example.org", Since: 1 << 50, LoggedIn: true}
	all = append(all,
		CommandDone{Room: "r", ID: 7},
		Lobby{Room: "r", Guests: []room.Guest{guest}, Denied: []room.Guest{guest}},
		Attendance{Room: "r", Attendees: []room.Attendee{{ID: "478dfae7", Name: "Ada", Joined: 1 << 50, Left: 1 << 51, Attended: time.Minute, Spoke: time.Second}}},
		Holders{Room: "r", Nodes: []identity.Name{"aaaaaaaaaa"}, Stored: RoomStateSum([]byte("state"))},
		RecordRequest{Room: "r", ID: "20261227T004100Z-3fa94c01be27", Stream: true},
		RecordReply{Room: "r", ID: "20261227T004100Z-3fa94c01be27", Status: RecorderBusy},
	)
	all = append(all, Audience{Room: "r", Viewers: 1000})
	all = append(all,
		Checkpoints{List: []Checkpoint{{Meeting: 1 << 63, At: 1 << 50, Phase: Closed, Sum: 7}}},
		Replica{Room: "r", Message: room.State{Parts: 1, Vacant: true}},
		Proofs{MACs: [][]byte{[]byte(strings.Repeat("m", proofSize))}},
	)
	all = append(all, SessionAdopted{Token: "aaaaaaaaaa-0123456789abcdefsecret"})
	context, shard := room.Context{{Since: 1 << 50, Node: "aaaaaaaaaa"}: 7}, room.ShardVersion{Incarnation: 1, Seq: 2}
	all = append(all,
		Follow{Room: "r", Follow: room.Follow{Have: shard, Context: context, Stop: true}},
		Summary{Room: "r", Summary: room.Summary{Version: shard, Context: context, Holders: []identity.Name{"bbbbbbbbbb"}, Followers: []identity.Name{"cccccccccc"}}},
		SessionProbe{ID: 7, Address: "aaaaaaaaaa-0123456789abcdef"},
		WarmPath{Token: "t", RoomJID: "r", Endpoint: "478dfae7", Ufrag: "ufrag", Pwd: "pwd", RemoteUfrag: "theirs", RemotePwd: "password", Nomination: 3, Armed: true},
		WarmPathState{Token: "t", Ufrag: "ufrag", State: PathOpen, Socket: "wss://a.example.org", Candidates: []Candidate{
			{Addr: netip.MustParseAddrPort("192.0.2.1:10000"), Priority: 7, Foundation: "1"},
		}},
		ViewerInput{
			Room: "r", Ballots: []ViewerBallot{{Poll: "k", Viewer: 1 << 63, Choices: 5, At: 1 << 40}}, Declined: []string{"id"}, Sum: 7,
			Questions: []ViewerQuestion{{Viewer: 1 << 63, Ref: "ref", User: "u", Name: "Ada", Text: "Why?"}},
		},
		SpeakingTimes{Room: "r", Times: []room.SpeakingTime{{ID: "478dfae7", Spoke: time.Minute}}},
		Attendance{Room: "r", Attendees: []room.Attendee{{ID: "478dfae7", User: "0123456789abcdef"}}},
		Drawing{
			Room: "r", Strokes: []room.Stroke{{Surface: "S", Author: "478dfae7", ID: "s1", At: 1 << 50, Data: "AAAA"}},
			Gestures: []room.Gesture{{Surface: "S", From: "478dfae7", Data: "AAAA"}},
		},
		DrawingSums{Room: "r", Sums: []uint32{0, 1<<32 - 1}},
	)
	return append(all,
		Caption{
			Room: "r", ID: "id", Speaker: "478dfae7", Name: "Ada", Language: "en-US", Text: "Hello", StartAge: 2 * time.Second, EndAge: time.Second,
			Interim: true, Typed: true, Gap: true, Sealed: true, Receipt: "7 1c291ca3",
		},
		SpeechServer{Room: "r", Named: true, Failing: true},
	)
}

func firstSamples() []Frame {
	const (
		a, b, c = identity.Name("aaaaaaaaaa"), identity.Name("bbbbbbbbbb"), identity.Name("cccccccccc")
		mine    = room.EndpointID("478dfae7")
		yours   = room.EndpointID("0123abcd")
		where   = "demo@conference.example.org"
	)
	term := room.Term{Since: 0x0198_0000_0000_0001, Node: a}
	later := room.Term{Since: 0x0198_0000_0000_0001, Node: b}
	seen := room.Context{later: 300, term: 7}
	shards := room.Vector{b: {Incarnation: 3, Seq: 4}, a: {Incarnation: 1, Seq: 2}}
	occupant := room.Occupant{
		Endpoint: mine, JID: "u@example.org/web", Joined: 0x0198_0000_0001_0000, Epoch: 5, Admitted: seen, Presence: []byte("<nick/>"),
		Sources: []room.Source{
			{Name: "478dfae7-a0", MSID: "m a", Encodings: []room.Encoding{{SSRC: 1}}},
			{Name: "478dfae7-v0", VideoType: room.Camera, MSID: "m v", Muted: true, RareKeyframes: true, Encodings: []room.Encoding{{SSRC: 2, RTX: 3}, {SSRC: 4, RTX: 1<<32 - 1}}},
		},
	}
	return []Frame{
		Hello{Oldest: 1, Newest: 2, Name: a, Region: "eu", Build: "v0.4.0", Started: 1_785_000_000_000, Clock: 1_785_000_000_500},
		LinkState{Seq: 300, Rows: []LinkRow{{Node: b, RTT: 80 * time.Millisecond, Loss: 25, Up: true, MinRTT: 70 * time.Millisecond, Media: true}, {Node: c, Loss: 1000}}},
		Relayed{
			Origin: a, Target: c, Key: []byte(strings.Repeat("k", 32)), Started: 1_785_000_000_000, Counter: 9, Version: 2,
			Frame: Append(nil, Release{Room: where, Incarnation: 8}, 1), Signature: []byte(strings.Repeat("s", 64)),
		},
		Claim{Room: where, ID: 1},
		ClaimAnswer{Room: where, ID: 1, Known: true, Holders: []identity.Name{a, b}, State: []byte("header")},
		ClaimAnswer{Room: where, ID: 2},
		Lease{Room: where, Incarnation: 6, TTL: 30 * time.Second, HasState: true, State: []byte("header")},
		Lease{Room: where, Incarnation: 6, TTL: 30 * time.Second},
		Release{Room: where, Incarnation: 6},
		Holders{Room: where, Nodes: []identity.Name{a, b, c}},
		Replica{where, room.Digest{Mine: room.ShardVersion{Incarnation: 1, Seq: 2}, Yours: room.ShardVersion{Incarnation: 3, Seq: 4}, Context: seen}},
		Replica{where, room.Ops{Incarnation: 1, First: 3, Ops: []room.Op{
			{Put: &occupant},
			{Remove: &room.Removal{Endpoint: mine, Cause: room.Kicked, Actor: yours, Reason: "spam"}},
			{Remove: &room.Removal{Endpoint: mine, Cause: room.Moved}},
			{Say: &room.Utterance{From: mine, ID: "id", Lang: "en", Inner: []byte("<body>hi</body>")}},
		}}},
		Replica{where, room.Snapshot{Version: room.ShardVersion{Incarnation: 1, Seq: 2}, Part: 1, Parts: 3, Occupants: []room.Occupant{occupant}}},
		Replica{where, room.Commit{Dot: room.Dot{Term: term, Seq: 8}, Seen: seen, Shards: shards, Writes: []room.Write{{Key: "subject", Value: "x"}, {Key: "password"}}}},
		Replica{where, room.State{Context: seen, Part: 0, Parts: 1, Registers: []room.Register{{Key: "password", Value: "x", Dot: room.Dot{Term: later, Seq: 9}, Shards: shards}}}},
		Replica{where, room.End{Version: room.ShardVersion{Incarnation: 1, Seq: 2}}},
		Command{Room: where, ID: 4, From: mine, Stanza: []byte("<iq/>")},
		CommandRefused{Room: where, ID: 4, Sequencer: c},
		CommandRefused{Room: where, ID: 4},
		Deliver{Room: where, To: mine, Stanza: []byte("<iq/>")},
		DirectedStanza{Room: where, From: mine, To: yours, Name: "iq", Type: "get", ID: "id", Lang: "en", Inner: []byte("<q/>")},
		EndpointMessage{Room: where, From: mine, To: yours, JSON: []byte("{}")},
		EndpointMessage{Room: where, From: mine, JSON: []byte("{}")},
		MuteRequest{Room: where, Actor: mine, Target: yours, Kind: room.Video, Desktop: true},
		DominantSpeaker{Room: where, Endpoint: mine, Previous: []room.EndpointID{yours}},
		DominantSpeaker{Room: where},
		ReplayRequest{Room: where, To: mine, Since: room.ShardVersion{Incarnation: 1, Seq: 2}, Until: room.ShardVersion{Incarnation: 1, Seq: 300}},
		ReplayReply{Room: where, To: mine, Say: room.Utterance{From: yours, ID: "id", Lang: "en", Inner: []byte("<body>hi</body>")}},
		Subscribe{Room: where, Sub: 5, Source: "478dfae7-v0", Height: 720, Heights: []int{720, 180}, Path: []identity.Name{a, b, c}, Standby: true, Role: RoleIngress},
		Update{Room: where, Sub: 5, Height: 180, Heights: []int{180}},
		Unsubscribe{Room: where, Sub: 5},
		Subscribed{Room: where, Sub: 5, Code: CodeNoRoute},
		SessionQuery{ID: 6, Token: "aaaaaaaaaa-0123456789abcdefsecret", Exclude: []identity.Name{a, b}},
		SessionReply{ID: 6, Code: SessionRefused, Parts: 1},
		SessionReply{ID: 6, Code: SessionRedirect, At: c, Parts: 1},
		SessionReply{ID: 6, Code: SessionRecord, Part: 1, Parts: 2, Value: []byte("value")},
		StandbyRecord{Token: "aaaaaaaaaa-0123456789abcdefsecret", Part: 1, Parts: 3, Value: []byte("value")},
		StandbyDelete{Token: "aaaaaaaaaa-0123456789abcdefsecret"},
		StandbyDelta{Token: "aaaaaaaaaa-0123456789abcdefsecret", Base: 1<<63 + 1, Delta: []byte("delta")},
		StandbyAck{Token: "aaaaaaaaaa-0123456789abcdefsecret", Sum: 1<<63 + 2},
		ChannelOpen{ID: 7, Conference: "0123456789abcdef", Endpoint: mine, Password: "pwd"},
		ChannelOpened{ID: 7, OK: true},
		ChannelOpened{ID: 7, At: b},
		ChannelText{ID: 7, Opener: true, Seq: 8, Text: []byte("{}")},
		ChannelClosed{ID: 7, Status: 1001, Reason: "shutting down"},
		Prepare{Room: where, Endpoint: mine, Move: 7, Ufrag: "ufrag", Pwd: "pwd", Standby: true, Sources: []SourceDemand{{"0123abcd-v0", 720}, {"0123abcd-a0", 1}}},
		Prepared{Room: where, Move: 7, Ufrag: "ufrag", Pwd: "pwd", Fingerprint: "sha-256 AB", Socket: "wss://b.example.org", Candidates: []Candidate{
			{netip.MustParseAddrPort("192.0.2.1:10000"), 1 << 31, "1"}, {netip.MustParseAddrPort("[2001:db8::1]:10000"), 7, "2"},
		}},
		Prepared{Room: where, Move: 7, Code: CodeBusy},
		ClientCredentials{Room: where, Move: 7, Ufrag: "theirs", Pwd: "secret"},
		PathState{Room: where, Move: 7, State: PathValid},
		Transfer{Room: where, Endpoint: mine, Move: 7, Epoch: 6, Value: []byte("value"), Subscriptions: []Subscription{{9, "478dfae7-v0", 360, []int{360, 90}}}},
		TransferReply{Room: where, Move: 7, Code: CodeOK},
		CancelMove{Room: where, Move: 7, Ours: true},
		HistoryRequest{Room: where, Have: []uint64{1 << 63}},
		ConnectionLost{Room: where, Endpoints: []room.EndpointID{mine, yours}},
		ConnectionLost{Room: where},
		HistoryReply{Room: where, Sums: []uint64{1 << 63, 7}, Past: []room.Past{{At: 1 << 50, Say: room.Utterance{From: yours, ID: "id", Lang: "en", Inner: []byte("<body>hi</body>")}}}},
	}
}

func TestGolden(t *testing.T) {
	for version := uint16(OldestVersion); version <= Version; version++ {
		file := fmt.Sprintf("testdata/version%d.golden", version)
		var now strings.Builder
		for _, f := range goldenSamples(version) {
			fmt.Fprintf(&now, "%s %x\n", label(f), Append(nil, f, version))
		}
		if *update && version == Version {
			if err := os.WriteFile(file, []byte(now.String()), 0o644); err != nil {
				t.Fatal(err)
			}
		}
		then := testfile.Read(t, file)
		// A label is the name that a frame's Go type had when the file was written. Only the bytes are the format.
		sameBytes := cmp.Comparer(func(a, b string) bool { return a[strings.IndexByte(a, ' ')+1:] == b[strings.IndexByte(b, ' ')+1:] })
		if diff := cmp.Diff(strings.Split(string(then), "\n"), strings.Split(now.String(), "\n"), sameBytes); diff != "" {
			t.Errorf("the encoding of version %d has changed:\n%s", version, diff)
		}
		for i, line := range strings.Split(strings.TrimSpace(string(then)), "\n") {
			_, digits, _ := strings.Cut(line, " ")
			b, err := hex.DecodeString(digits)
			if err != nil {
				t.Fatal(err)
			}
			want := samples()[i]
			got, err := Parse(b, version)
			if diff := cmp.Diff(want, got, cmpopts.EquateEmpty(), addresses); err != nil || diff != "" {
				t.Errorf("version %d: %s decodes differently: %v %s", version, label(want), err, diff)
			}
		}
	}
}

func TestSamplesAreComplete(t *testing.T) {
	have := map[string]bool{}
	for _, f := range samples() {
		have[label(f)] = true
	}
	for _, typ := range frameTypes {
		f := typ.zero
		if _, ok := f.(Replica); !ok && !have[label(f)] {
			t.Errorf("no sample of %s", label(f))
		}
	}
	for _, m := range messages {
		if !have[label(Replica{Message: m})] {
			t.Errorf("no sample of %T", m)
		}
	}
}

func label(f Frame) string {
	if r, ok := f.(Replica); ok {
		return "Replica" + reflect.TypeOf(r.Message).Name()
	}
	return reflect.TypeOf(f).Name()
}
