package archive

import (
	"context"
	"fmt"
	"net/http"

	"github.com/atoll-mesh/atoll/node/audit"
	"github.com/atoll-mesh/atoll/node/record/archive/sharelink"
)

// access returns the entry for a request that gets a file. A player makes many requests, and a resumed download several, which count as one.
func (a *Archive) access(r *http.Request, q request, jid string) audit.Entry {
	e := audit.Entry{Actor: audit.ActorOf(r.Context()), Action: audit.DownloadRecording, Target: audit.Party{Kind: audit.Recording, ID: q.id}, Room: jid, Detail: q.name}
	if q.token != "" {
		address := e.Actor.Address
		e.Actor = audit.Party{Kind: audit.Link, ID: sharelink.Digest(q.grant, q.token)}
		if a.cfg.HolderOf != nil {
			if holder, known := a.cfg.HolderOf(q.grant); known {
				e.Actor = holder
			}
		}
		e.Actor.Address = address
	}
	isPart, isVideo := r.Header.Get("Range") != "", q.name == fileWebM || q.name == fileMP4
	isDownload := r.URL.Query().Has("download") || isVideo && !isPart
	if q.token != "" && !isDownload {
		e.Action = audit.PlayRecording
		e.Detail = ""
	}
	if isPart || e.Action == audit.PlayRecording {
		e.Once = fmt.Sprint(e)
	}
	return e
}

// auditedResponse records an access just before a file is sent, and not for any other response.
type auditedResponse struct {
	http.ResponseWriter
	record func()
}

func (w auditedResponse) WriteHeader(status int) {
	if status == http.StatusOK || status == http.StatusPartialContent {
		w.record()
	}
	w.ResponseWriter.WriteHeader(status)
}

// Unwrap is for [http.ResponseController].
func (w auditedResponse) Unwrap() http.ResponseWriter { return w.ResponseWriter }

// recordDeletion records a deletion that has begun, and will be finished whatever becomes of the request.
func (a *Archive) recordDeletion(ctx context.Context, id string, s survey) {
	e := audit.Entry{Actor: audit.ActorOf(ctx), Action: audit.DeleteRecording, Target: audit.Party{Kind: audit.Recording, ID: id}}
	if len(s.copies) > 0 {
		e.Room = s.copies[0].Room
	}
	if e.Actor == audit.BySystem {
		e.Action = audit.ExpireRecording
	}
	a.cfg.Audit.Record(e)
}

// Label returns the actor that the audit trail shows for the use of a pass, or of a link of the operator.
func (l Link) Label() string {
	return audit.Party{Kind: audit.Link, ID: sharelink.Digest(sharelink.Grant{}, l.Token)}.Label()
}
