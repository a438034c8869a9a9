package operator

import (
	"context"
	"errors"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/atoll-mesh/atoll/node/admin"
	"github.com/atoll-mesh/atoll/node/admin/roomname"
	"github.com/atoll-mesh/atoll/node/audit"
	"github.com/atoll-mesh/atoll/node/record/archive"
	"github.com/atoll-mesh/atoll/node/record/archive/sharelink"
)

// Recordings implements [admin.Archive].
type Recordings struct {
	Rooms   roomname.Finder
	Archive *archive.Archive
	Audit   audit.Func
}

// List takes the room as [roomname.Finder.Find] does.
func (s Recordings) List(ctx context.Context, room string) (list admin.Recordings, err error) {
	var jids []string
	if room != "" {
		if jids, err = s.Rooms.Find(room); err != nil {
			return list, admin.Refusal{Status: http.StatusBadRequest, Text: err.Error()}
		}
	}
	all, err := s.Archive.List(ctx)
	list = admin.Recordings{
		Complete: all.Withheld+all.Unreadable+len(all.Absent) == 0, Withheld: all.Withheld, Unreadable: all.Unreadable, Unreachable: absentNames(all.Absent),
	}
	for _, e := range all.Recordings {
		if room == "" || slices.Contains(jids, e.JID) {
			var copies []admin.RecordingCopy
			for _, c := range e.Copies {
				copies = append(copies, admin.RecordingCopy(c))
			}
			list.Recordings = append(list.Recordings, admin.Recording{
				ID: e.ID, Room: e.JID, Title: e.Title,
				State: string(e.State), Started: e.Started.UTC().Truncate(time.Millisecond),
				Seconds: e.Duration.Truncate(time.Millisecond).Seconds(), Bytes: e.Bytes, Node: string(e.Node), Copies: copies, Foreign: e.Foreign,
			})
		}
	}
	return list, err
}

// ServeFile serves a file of a recording by its name in the public routes.
func (s Recordings) ServeFile(w http.ResponseWriter, r *http.Request, id, name string) {
	s.Archive.ServeFile(w, r, id, name)
}

// Link signs a link only for a recording that exists, so that a mistyped ID shows here and not at the recipient.
func (s Recordings) Link(ctx context.Context, id string, seconds *int64) (link admin.RecordingLink, err error) {
	library := archive.LibraryOf(s.Archive)
	lifetime, err := library.Lifetimes().Choose(seconds)
	if err != nil {
		return link, admin.Refusal{Status: http.StatusBadRequest, Text: err.Error() + "; see recordings-link-max-lifetime"}
	}
	all, err := s.Archive.List(ctx)
	at := slices.IndexFunc(all.Recordings, func(e archive.Entry) bool { return e.ID == id && e.State != archive.Deleting })
	switch {
	case err != nil:
		return link, err
	case at >= 0:
		signed := library.Link(id, sharelink.Operator, time.Now().Add(lifetime))
		s.Audit.Record(audit.Entry{
			Actor: audit.ActorOf(ctx), Action: audit.LinkRecording, Target: audit.Party{Kind: audit.Recording, ID: id}, Room: all.Recordings[at].JID,
			Detail: signed.Label(),
		})
		return admin.RecordingLink{URL: signed.URL, Token: signed.Token, Expires: signed.Expires}, nil
	case len(all.Absent) > 0:
		return link, notAmongAnswers(all.Absent)
	case all.Withheld > 0:
		return link, admin.Refusal{Status: http.StatusNotFound, Text: archive.ErrNotFound.Error() + ", unless its room is bound to regions that this node is not in"}
	}
	return link, admin.Refusal{Status: http.StatusNotFound, Text: archive.ErrNotFound.Error()}
}

// Delete deletes a recording at all nodes that answer.
func (s Recordings) Delete(ctx context.Context, id string) (admin.RecordingDeletion, error) {
	deletion, err := s.Archive.Delete(ctx, id)
	switch {
	case errors.Is(err, archive.ErrNotFound):
		err = admin.Refusal{Status: http.StatusNotFound, Text: err.Error()}
	case errors.Is(err, archive.ErrRecording), errors.Is(err, archive.ErrForeign):
		err = admin.Refusal{Status: http.StatusConflict, Text: err.Error()}
	case errors.Is(err, archive.ErrUnfinished):
		err = admin.Refusal{Status: http.StatusServiceUnavailable, Text: err.Error()}
	case err == nil && !deletion.Found:
		err = notAmongAnswers(deletion.Absent)
	}
	return admin.RecordingDeletion{ID: id, Unreachable: absentNames(deletion.Absent)}, err
}

func notAmongAnswers(absent []archive.Absentee) error {
	return admin.Refusal{
		Status: http.StatusServiceUnavailable, Text: "no node that answers has the recording; no answer from " + strings.Join(absentNames(absent), ", "),
	}
}

func absentNames(absent []archive.Absentee) (names []string) {
	for _, a := range absent {
		names = append(names, string(a.Node))
	}
	slices.Sort(names)
	return names
}
