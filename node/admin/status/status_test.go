package status

import (
	"context"
	"log/slog"
	"net/netip"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/link"
	"github.com/atoll-mesh/atoll/cascade/member"
	"github.com/atoll-mesh/atoll/node/admin"
	"github.com/atoll-mesh/atoll/node/conference"
	"github.com/atoll-mesh/atoll/node/config"
	"github.com/atoll-mesh/atoll/node/config/secret"
	"github.com/atoll-mesh/atoll/node/config/settings"
	"github.com/atoll-mesh/atoll/node/config/watch"
	"github.com/atoll-mesh/atoll/node/data"
	"github.com/atoll-mesh/atoll/node/sfu"
	"github.com/atoll-mesh/atoll/node/sfu/shed"
)

type fakeRooms []conference.Report

func (fakeRooms) Counts() conference.Counts { return conference.Counts{Participants: 5} }
func (fakeRooms) WithoutMedia() int         { return 2 }

// Reports waits for a room that never answers.
func (r fakeRooms) Reports(ctx context.Context) []conference.Report {
	<-ctx.Done()
	return r
}

type fakeCluster []link.Report

func (c fakeCluster) Links() []link.Report         { return c }
func (fakeCluster) Shed(identity.Name) shed.Report { return shed.Report{Layers: 1, Sources: 2} }
func (fakeCluster) Status() *settings.Status       { return &settings.Status{Version: "3"} }
func (fakeCluster) Reports() map[string]settings.Report {
	return map[string]settings.Report{"a": {Rank: 1}, "b": {Rank: 2}}
}

func (fakeCluster) Members() []member.Member {
	return []member.Member{{Name: "b", State: member.Alive, Addr: netip.MustParseAddrPort("192.0.2.2:7946")}}
}

func TestClusterListsMembersAndLinksOrOnlyThisNode(t *testing.T) {
	folder, err := data.Open(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = folder.Close() }()
	secrets, err := secret.Open(new(config.Config), folder, watch.New(), slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	own, others := identity.Fingerprints(secrets.Keyring().Secrets()), make([]identity.Fingerprint, 2)
	r := Reporter{Name: "a", Region: "eu", Rooms: fakeRooms{}, Secrets: secrets, Settings: fakeCluster{}}
	want := admin.Cluster{
		Self: "a", SettingsVersion: "3", Here: admin.LocalStatus{Participants: 5, WithoutMedia: 2, SecretFile: secrets.Path()},
		Members: []admin.Member{{Name: "a", Region: "eu", State: "alive", Self: true, Secrets: own, Settings: settings.Report{Rank: 1}}},
	}
	if diff := cmp.Diff(want, r.Cluster()); diff != "" {
		t.Errorf("without a mesh (-want +got):\n%s", diff)
	}

	counts := [link.Classes]link.Count{link.Audio: {Packets: 1, Bytes: 10}, link.Video: {Packets: 2, Bytes: 20}}
	var repairing link.CarrierReport
	repairing.Repairing, repairing.BeforeRepair = true, 0.5
	r.Mesh = fakeCluster{
		{Name: "b", Alive: true, RTT: 1500 * time.Microsecond, Secrets: others, Sent: counts},
		{Name: "c", Dropped: counts, Carrier: repairing},
	}
	want.Members = []admin.Member{{Name: "b", State: "alive", Address: "192.0.2.2:7946", Secrets: others, Settings: settings.Report{Rank: 2}}}
	want.Links = []admin.Link{
		{To: "b", Up: true, RTTms: 1.5, SentPackets: 3, SentBytes: 30},
		{To: "c", Dropped: admin.Dropped{Audio: 1, Video: 2}, Carrier: &admin.Carrier{LossBeforeRepair: 0.5, ShedLayers: 1, ShedSources: 2}},
	}
	if diff := cmp.Diff(want, r.Cluster()); diff != "" {
		t.Errorf("with a mesh (-want +got):\n%s", diff)
	}
}

func TestRoomListSaysWithin2sWhereSourcesComeFrom(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const name = "0000abcd-v0"
		video, direct, relayed := sfu.SourceReport{Name: name, Height: 720}, []string{"b", "a"}, []string{"c", "b", "a"}
		start := time.Now()
		got := Reporter{Name: "a", Rooms: fakeRooms{{
			Room: "room", Participants: []conference.ParticipantReport{{Endpoint: "0000abcd", Name: "Ann", Node: "a"}},
			Sources: []conference.SourceReport{
				{SourceReport: video, Node: "a"},
				{SourceReport: video, Node: "b"},
				{SourceReport: video, Node: "b", Path: direct, Want: 180},
				{SourceReport: video, Node: "c", Path: relayed, Want: 360},
			},
		}}}.RoomList()
		want := []admin.Room{{Name: "room", Participants: []admin.Participant{{ID: "0000abcd", Node: "a"}}, Sources: []admin.Source{
			{Name: name, Kind: "video", Node: "a", From: "a", Height: 720},
			{Name: name, Kind: "video", Node: "b", From: "b"},
			{Name: name, Kind: "video", Node: "b", From: "b", Upstream: "b", Path: direct, Height: 180},
			{Name: name, Kind: "video", Node: "c", From: "b", Upstream: "b", Path: relayed, Height: 360},
		}}}
		if diff := cmp.Diff(want, got); diff != "" || time.Since(start) != 2*time.Second {
			t.Errorf("after %v, want 2s (-want +got):\n%s", time.Since(start), diff)
		}
	})
}
