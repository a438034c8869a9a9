package survey

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"net/http"
	"slices"
	"strings"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/member"
	"github.com/atoll-mesh/atoll/node/admin"
	"github.com/atoll-mesh/atoll/node/conference"
)

var errOutside = errors.New("the room is bound to regions that the asking node is not in")

// view is one node's part in a meeting. It is empty at a node that does not have the room.
type view struct {
	Sequencer    string           `json:"sequencer,omitempty"`
	Encrypted    bool             `json:"encrypted,omitempty"`
	Participants []admin.Attendee `json:"participants,omitempty"` // of all nodes, because theirs may not answer
	Streams      []admin.Stream   `json:"streams,omitempty"`      // that arrive at the node, each with that one route
}

// Meeting returns the participants of a room, and the route of each stream to each node that gets it.
func (s *Service) Meeting(ctx context.Context, jid string) (admin.Meeting, error) {
	area := s.cfg.Cluster.Policy().Area(jid)
	members := slices.DeleteFunc(s.members(), func(m member.Member) bool { return !area.Has(m.Name) })
	if !slices.ContainsFunc(members, func(m member.Member) bool { return m.Self }) {
		return admin.Meeting{}, admin.Refusal{
			Status: http.StatusMisdirectedRequest, Text: "the room is bound to other regions; ask a node in " + strings.Join(area.Regions, " or "),
		}
	}
	return merge(jid, s.room.AskAll(ctx, members, jid)), nil
}

func (s *Service) view(ctx context.Context, from identity.Name, jid string) (view, error) {
	if !s.cfg.Cluster.Policy().Area(jid).Has(from) {
		return view{}, errOutside
	}
	report, err := s.cfg.Room(ctx, jid)
	if err != nil || len(report.Nodes) == 0 {
		return view{}, err
	}
	v, self := view{Sequencer: report.Sequencer, Encrypted: report.Encrypted}, report.Nodes[0]
	for _, p := range report.Participants {
		a := admin.Attendee{ID: p.Endpoint, Name: p.Name, Node: p.Node, Moderator: p.Moderator}
		if p.Node == self {
			a.State = state(p)
		}
		v.Participants = append(v.Participants, a)
	}
	for _, source := range report.Sources {
		route := admin.Route{Path: source.Path, Height: source.Height, Layers: append([]int{}, source.Layers...)}
		if source.Node == self {
			route.Path = []string{self}
		}
		if len(route.Path) > 0 {
			v.Streams = append(v.Streams, admin.Stream{
				Name: string(source.Name), Kind: source.Name.Kind().String(), VideoType: string(source.VideoType), Node: source.Node, Routes: []admin.Route{route},
			})
		}
	}
	return v, nil
}

func state(p conference.ParticipantReport) string {
	switch {
	case p.Suspended:
		return "suspended"
	case p.Media:
		return "media"
	}
	return "signalling"
}

func merge(jid string, replies []reply[view]) admin.Meeting {
	meeting := admin.Meeting{Name: jid, Participants: []admin.Attendee{}, Streams: []admin.Stream{}, Nodes: statuses(replies)}
	attendees, streams := map[string]admin.Attendee{}, map[string]admin.Stream{}
	for _, r := range replies {
		meeting.Sequencer = cmp.Or(meeting.Sequencer, r.Answer.Value.Sequencer)
		meeting.Encrypted = meeting.Encrypted || r.Answer.Value.Encrypted
		for _, a := range r.Answer.Value.Participants {
			if attendees[a.ID].State == "" { // a participant's own node knows best
				attendees[a.ID] = a
			}
		}
		for _, stream := range r.Answer.Value.Streams {
			stream.Routes = slices.Concat(streams[stream.Name].Routes, stream.Routes)
			slices.SortFunc(stream.Routes, func(a, b admin.Route) int { return slices.Compare(a.Path, b.Path) })
			streams[stream.Name] = stream
		}
	}
	for _, id := range slices.Sorted(maps.Keys(attendees)) {
		meeting.Participants = append(meeting.Participants, attendees[id])
	}
	for _, name := range slices.Sorted(maps.Keys(streams)) {
		meeting.Streams = append(meeting.Streams, streams[name])
	}
	return meeting
}
