// Package captioner takes captions from a captioner's software, by the convention of Zoom's closed captioning API.
//
//	POST [/<tenant>]/closedcaption?id=<room>&signature=<key>&seq=<number>[&lang=de-DE]   the text; answers with the time in UTC
//	GET  [/<tenant>]/closedcaption/seq?id=<room>&signature=<key>                         answers with the last seq, or 0
//
// Programs derive the second URL from the first by its path, and some drop the tenant. So id may also be <tenant>/<room>.
//
// A post with the seq and the text of a recent one is a retry, which is answered and not shown. node/caption/typed makes lines of the others.
//
//	307  the room is bound to regions that this node is not in
//	400  seq, lang or the body is malformed
//	403  the key is not that of a running meeting. Nothing tells a stranger which of the two is wrong
//	413  over 1,000 characters
//	415  not text, or an encoding other than UTF-8, UTF-16 and Latin-1
//	429  over 20 posts a second
//	503  the room's sequencer has not answered for 6 s
//
// Any node serves any room, and opens none for it: it finds the room's sequencer through the directory, and passes the post on by node/mesh/rpc.
package captioner

import (
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"

	"github.com/atoll-mesh/atoll/node/caption/typed"
	"github.com/atoll-mesh/atoll/signaling/mapper"
	"github.com/atoll-mesh/atoll/signaling/module/captions"
)

const (
	maxKeyBytes = 256
	// timeFormat is that of Zoom's answer.
	timeFormat = "2006-01-02T15:04:05.000"
)

type refusal struct {
	status int
	reason string
}

var (
	wrongKey    = &refusal{http.StatusForbidden, "want the captioner's URL of a running meeting; a moderator may have replaced it"}
	tooLong     = &refusal{http.StatusRequestEntityTooLarge, fmt.Sprintf("want at most %d characters in a post", typed.MaxPostRunes)}
	unavailable = &refusal{http.StatusServiceUnavailable, "the meeting cannot be reached; repeat the post"}

	refusals = map[typed.Refusal]*refusal{
		typed.WrongKey: wrongKey,
		typed.TooLong:  tooLong,
		typed.TooFast:  {http.StatusTooManyRequests, fmt.Sprintf("want at most %d posts a second", typed.PostsPerSecond)},
	}
)

// ServeHTTP serves both routes. It reads the path value "tenant".
func (s *Service) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	header := w.Header()
	header.Set("Access-Control-Allow-Origin", "*") // some captioning programs are web pages, and the key is the only credential
	header.Set("Cache-Control", "no-store")
	header.Set("Content-Type", "text/plain; charset=utf-8")
	method := http.MethodPost
	if strings.HasSuffix(strings.TrimRight(r.URL.Path, "/"), "/seq") {
		method = http.MethodGet
	}
	switch r.Method {
	case method:
		if no := s.serve(w, r); no != nil {
			if no.status == http.StatusTooManyRequests || no.status == http.StatusServiceUnavailable {
				header.Set("Retry-After", "1")
			}
			http.Error(w, no.reason, no.status)
		}
	case http.MethodOptions:
		header.Set("Access-Control-Allow-Headers", "Content-Type")
		w.WriteHeader(http.StatusNoContent)
	default:
		header.Set("Allow", method+", OPTIONS")
		http.Error(w, "want "+method, http.StatusMethodNotAllowed)
	}
}

// serve has written nothing if it refuses.
func (s *Service) serve(w http.ResponseWriter, r *http.Request) (no *refusal) {
	query := r.URL.Query()
	tenant, name, hasTenant := strings.Cut(query.Get("id"), "/")
	if !hasTenant {
		tenant, name = r.PathValue("tenant"), tenant
	}
	jid, isRoom := mapper.Mapper{Domain: s.Domain}.OfLink(tenant, name)
	q := request{From: s.Self, Room: jid, Key: query.Get("signature")}
	if !isRoom || q.Key == "" || len(q.Key) > maxKeyBytes {
		return wrongKey
	}
	if !s.Cluster.Policy().Area(jid).Has(s.Self) {
		origin, _ := s.Place(r, jid)
		if origin == "" {
			return unavailable
		}
		w.Header().Set("Location", origin+r.RequestURI)
		w.WriteHeader(http.StatusTemporaryRedirect)
		return nil
	}
	if r.Method == http.MethodPost {
		q.Post, no = readPost(w, r, query)
		if no != nil {
			return no
		}
	}
	seq, no := s.deliver(r.Context(), q)
	if no != nil {
		return no
	}
	answer := strconv.FormatUint(seq, 10)
	if q.Post != nil {
		answer = time.Now().UTC().Format(timeFormat)
	}
	_, _ = io.WriteString(w, answer) // a client that has gone repeats the post
	return nil
}

func readPost(w http.ResponseWriter, r *http.Request, query url.Values) (*typed.Post, *refusal) {
	seq, err := strconv.ParseUint(last(query["seq"]), 10, 64)
	if err != nil {
		return nil, &refusal{http.StatusBadRequest, "seq: want the number of the post"}
	}
	language := strings.ReplaceAll(last(query["lang"]), "_", "-")
	if language == "jp-JP" { // as Zoom's manual spells it
		language = "ja-JP"
	}
	if language != "" && !captions.IsLanguageTag(language) {
		return nil, &refusal{http.StatusBadRequest, "lang: want a language such as de or en-US"}
	}
	text, no := readText(w, r)
	return &typed.Post{Seq: seq, Language: language, Text: text}, no
}

// last returns the value that a program has appended, if the URL that it was given had one already.
func last(values []string) string {
	if len(values) == 0 {
		return ""
	}
	return values[len(values)-1]
}
