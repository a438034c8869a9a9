package main

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/atoll-mesh/atoll/node/admin"
)

// The operator sees what is wrong, and on which machine, without reading the tables.
func TestProblemsComeFirst(t *testing.T) {
	var out strings.Builder
	err := show(&out, status{
		Cluster: admin.Cluster{
			Self: "ubiig7mfa4", Here: admin.LocalStatus{Participants: 5, WithoutMedia: 2},
			Members: []admin.Member{
				{Name: "ubiig7mfa4", Region: "eu", State: "alive", Address: "192.0.2.7:7946", Version: "v1"},
				{Name: "y3mcw2welx", Region: "ap", State: "dead", Address: "203.0.113.7:7946", Version: "v1"},
				{Name: "nc3q5w2xya", Region: "us", State: "alive", Address: "[2001:db8::7]:7946", Version: "v1"},
				{Name: "u7m2kd4zbe", Region: "us", State: "left", Address: "198.51.100.7:7946", Version: "v1", Drain: true},
			},
			Links: []admin.Link{{To: "y3mcw2welx", RTTms: 7.3}, {To: "nc3q5w2xya", RTTms: 80}},
		},
		Rooms: []admin.Room{{Name: strings.Repeat("ж", 300) + "@conference.localhost", Nodes: []string{"ubiig7mfa4"}}},
	})
	want := `! 2 of 5 participants here without audio and video: see atoll doctor
! y3mcw2welx (ap, 203.0.113.7) does not answer
! no link to nc3q5w2xya (us, 2001:db8::7): see atoll doctor
5 participants and 1 room at this node

NODE                   REGION  STATE  VERSION  ADDRESS
ubiig7mfa4 (this one)  eu      alive  v1       192.0.2.7
y3mcw2welx             ap      dead   v1       203.0.113.7
nc3q5w2xya             us      alive  v1       2001:db8::7
u7m2kd4zbe             us      left   v1       198.51.100.7

LINK TO     RTT   LOSS  AFTER REPAIR  ESTIMATE  SHED
y3mcw2welx  down  -     -             -         -
nc3q5w2xya  down  -     -             -         -

ROOM                                                          PARTICIPANTS  SOURCES  NODES
` + strings.Repeat("ж", 59) + `…  0             0        ubiig7mfa4
`
	if diff := cmp.Diff(want, out.String()); err != nil || diff != "" {
		t.Error(err, diff)
	}
}
