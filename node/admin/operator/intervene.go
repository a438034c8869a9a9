package operator

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"github.com/atoll-mesh/atoll/cascade/member"
	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/node/admin"
	"github.com/atoll-mesh/atoll/node/admin/roomname"
	"github.com/atoll-mesh/atoll/node/audit"
	"github.com/atoll-mesh/atoll/node/mesh/rpc"
)

const (
	maxReasonBytes = 1024 // as for a moderator
	// retryDelay is the pause while the room's nodes elect a sequencer.
	retryDelay = 250 * time.Millisecond
)

func check(i Intervention) error {
	if _, err := room.ParseEndpointID(string(i.Participant)); err != nil && i.Participant != "" {
		return errors.New("participant: want an id of 8 hexadecimal digits")
	}
	if len(i.Reason) > maxReasonBytes || !utf8.ValidString(i.Reason) || strings.ContainsFunc(i.Reason, isUnprintable) {
		return fmt.Errorf("reason: want one line of UTF-8 text, at most %d bytes", maxReasonBytes)
	}
	return nil
}

// isUnprintable includes every character that XML forbids.
func isUnprintable(r rune) bool { return unicode.IsControl(r) || r == 0xfffe || r == 0xffff }

// Intervene removes a participant from a room, or ends the meeting if participant is empty. The error is an
// [admin.Refusal].
func (s *Service) Intervene(ctx context.Context, name, participant, reason string) (admin.Removal, error) {
	i := Intervention{Participant: room.EndpointID(strings.ToLower(participant)), Reason: reason, By: audit.ActorOf(ctx)}
	jids, err := roomname.Resolve(s.Domain, name)
	if err == nil {
		err = check(i)
	}
	if err != nil {
		return admin.Removal{}, refusal(http.StatusBadRequest, "%v", err)
	}
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	var t tally
	for _, i.Room = range jids {
		t = s.poll(ctx, i)
		for t.outcome == NotSequencer && pause(ctx) {
			t = s.poll(ctx, i)
		}
		if t.outcome != NoMeeting {
			break
		}
	}
	silent := strings.Join(t.silent, ", ")
	switch {
	case t.outcome == Applied:
		return admin.Removal{Room: i.Room, Removed: t.removed}, nil
	case t.outcome == NoParticipant:
		err = refusal(http.StatusNotFound, "%s has no participant %s", i.Room, i.Participant)
	case t.outcome == NotSequencer:
		err = refusal(http.StatusServiceUnavailable, "the sequencer of %s does not answer; try again", i.Room)
	case silent != "":
		err = refusal(http.StatusServiceUnavailable, "%s was not found, but these nodes gave no answer: %s", i.Room, silent)
	default:
		err = refusal(http.StatusNotFound, "there is no meeting in %s", i.Room)
	}
	return admin.Removal{}, err
}

func refusal(status int, format string, args ...any) error {
	return admin.Refusal{Status: status, Text: fmt.Sprintf(format, args...)}
}

func pause(ctx context.Context) bool {
	select {
	case <-ctx.Done():
		return false
	case <-time.After(retryDelay):
		return ctx.Err() == nil
	}
}

// precedence orders the outcomes: the last one that any node reports is the cluster's.
var precedence = []Outcome{NoMeeting, NotSequencer, NoParticipant, Applied}

// poll sends an intervention to every node that may carry the room. Only a sequencer applies it.
func (s *Service) poll(ctx context.Context, i Intervention) tally {
	area := s.Cluster.Policy().Area(i.Room)
	// This node may still hold a room that a new rule excludes it from.
	nodes := slices.DeleteFunc(s.members(), func(m member.Member) bool { return !m.Self && !area.Has(m.Name) })
	t := tally{outcome: NoMeeting}
	for _, r := range s.route().AskAll(ctx, nodes, task{Intervene: &i}) {
		if r.Status != rpc.StatusOK {
			t.silent = append(t.silent, fmt.Sprintf("%s (%s)", r.Node, r.Status))
			continue
		}
		v := r.Answer.Verdict
		t.removed = max(t.removed, v.Removed)
		if slices.Index(precedence, v.Outcome) > slices.Index(precedence, t.outcome) {
			t.outcome = v.Outcome
		}
	}
	return t
}

// tally sums up the nodes' answers to an intervention.
type tally struct {
	outcome Outcome
	removed int
	silent  []string // nodes without an answer, each with the reason
}
