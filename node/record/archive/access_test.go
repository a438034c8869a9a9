package archive

import (
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/cascade/member"
	"github.com/atoll-mesh/atoll/node/audit"
	"github.com/atoll-mesh/atoll/node/record/archive/reconcile"
	"github.com/atoll-mesh/atoll/node/record/archive/sharelink"
)

func TestResponseFollowsWhatTheNodesKnow(t *testing.T) {
	withPeer(t, func(t *testing.T, n *solo) {
		stored, finishing := copyIn(reconcile.Stored), copyIn(reconcile.Finishing)
		two := having(stored, copyIn(reconcile.Stored, anotherPart))
		for _, test := range []struct {
			found      reply
			file, want string
		}{
			{having(finishing), fileWebM, "^503 .*being finished"},
			{having(finishing), fileInfo + "?copy=", "^404"},
			{having(finishing, copyIn(reconcile.Stored, anotherPart)), fileInfo, `"state":"storing"`},
			{having(stored), fileWebM + "?copy=00000002", "^404"},
			{having(stored), fileCaptions, "(?s)^200 WEBVTT.*Hello"},
			{two, fileInfo, `"state":"storing".*"seconds":60,.*"video.webm"}`},
			{two, fileInfo + "?copy=00000002", `"seconds":30,`},
			{having(copyIn(reconcile.Stored, func(c *reconcile.Copy) { c.Tag = "../a" })), fileInfo, "^404"},
			{reply{Unreadable: map[string]string{testID: "damaged"}}, fileInfo, "^503 .*cannot be read"},
			{refused, fileInfo, "^503 .*does not answer"},
		} {
			n.answer(opFind, test.found)
			w := n.get(testID, test.file)
			if got := fmt.Sprint(w.Code, w.Body); !regexp.MustCompile(test.want).MatchString(got) {
				t.Errorf("%s: got %q, want %q", test.file, got, test.want)
			}
		}
		n.answer(opFind, two)
		equal(t, "name", n.get(testID, fileCaptions+"?download&copy=00000002").Header().Get("Content-Disposition"),
			"attachment; filename=recording-1999-12-31-2358-captions-00000002.vtt")
		equal(t, "a long name", attachmentName(Entry{Room: strings.Repeat("ü", 49)}, fileWebM), strings.Repeat("ü", 48)+"-0001-01-01-0000.webm")
	})
}

func TestEveryOriginMayReadAndNobodyMayCache(t *testing.T) {
	withPeer(t, func(t *testing.T, n *solo) {
		n.answer(opFind, having(copyIn(reconcile.Stored)))
		for _, test := range []struct {
			method, file string
			status       int
			header       map[string]string
		}{
			{"OPTIONS", fileWebM, 204, map[string]string{"Access-Control-Allow-Headers": "Range, If-Range, Cache-Control, Pragma"}},
			{"POST", fileWebM, 405, map[string]string{"Allow": "GET, HEAD", "Cache-Control": "no-store"}},
			{"GET", fileInfo, 200, map[string]string{"Content-Type": "application/json", "X-Content-Type-Options": "nosniff", "X-Robots-Tag": "noindex"}},
			{"HEAD", fileWebM, 200, map[string]string{
				"Content-Type": "video/webm", "ETag": `"5d1c09be"`, "Cache-Control": "private, no-cache", "Content-Disposition": "",
				"Access-Control-Allow-Origin": "*", "Access-Control-Expose-Headers": "Retry-After, Content-Range",
			}},
		} {
			w := httptest.NewRecorder()
			n.ServeHTTP(w, httptest.NewRequest(test.method, routePrefix+n.Link(time.Now(), testID).Token+"/"+test.file, nil))
			wantStatus(t, w, test.status)
			for name, want := range test.header {
				equal(t, name, w.Header().Get(name), want)
			}
		}
		equal(t, "audited without a file", n.trail, nil)
		n.Archive.cfg.Guard = guardFunc(func(sharelink.Grant, string) error { return sharelink.ErrNeedsLogin })
		w := httptest.NewRecorder()
		n.ServeFile(w, httptest.NewRequest(http.MethodGet, "/", nil), testID, fileInfo)
		equal(t, "caching for the operator", w.Header().Get("Cache-Control"), "no-store")
		wantStatus(t, w, http.StatusOK)
		equal(t, "challenge", n.get(testID, fileInfo).Header().Get("WWW-Authenticate"), "Bearer")
		equal(t, "expiry", n.Link(time.Now().Add(time.Millisecond), testID).Expires, time.Now().Add(7*24*time.Hour))
	})
}

func TestOneRecordingTakesHalfOf512Downloads(t *testing.T) {
	withPeer(t, func(t *testing.T, n *solo) {
		for _, id := range []string{testID, otherID} {
			for range 255 {
				n.admit(id)
			}
			wantStatus(t, n.get(id, fileWebM), http.StatusNotFound)
			wantStatus(t, n.get(numberedID(0), fileWebM), http.StatusNotFound)
			n.admit(id)
			equal(t, "Retry-After", n.get(id, fileWebM).Header().Get("Retry-After"), "2")
		}
		wantStatus(t, n.get(numberedID(0), fileWebM), http.StatusServiceUnavailable)
		equal(t, "downloads", n.downloads, map[string]int{"": 512, testID: 256, otherID: 256})
	})
}

func TestNodeOutsideRedirectsEvenForItsOwnCopy(t *testing.T) {
	withPeer(t, func(t *testing.T, n *solo) {
		n.keep(copyIn(reconcile.Stored, func(c *reconcile.Copy) { c.Node = selfName }))
		n.bind("us", "eu")
		equal(t, "listing", n.listing(), Listing{Withheld: 1})
		path := routePrefix + n.Link(time.Now(), testID).Token + "/" + fileWebM
		for _, test := range []struct {
			scheme      string
			http, https uint16
			name, want  string
		}{
			{"http", 80, 443, "", "307 http://10.0.0.2:80"},
			{"https", 80, 443, "", "307 https://10.0.0.2:443"},
			{"http", 0, 443, "", "503 "},
			{"https", 80, 0, "", "503 "},
			{"https", 80, 443, "https://b.test/", "307 https://b.test"},
		} {
			n.peer.HTTP, n.peer.HTTPS = test.http, test.https
			n.Archive.cfg.Origin = func(member.Member) string { return test.name }
			w := getFrom(n.Archive, test.scheme+"://a.test"+path)
			equal(t, "response", fmt.Sprint(w.Code, " ", strings.TrimSuffix(w.Header().Get("Location"), path)), test.want)
		}
		n.peer.State = member.Dead
		wantStatus(t, getFrom(n.Archive, path), http.StatusServiceUnavailable)
	})
}

func TestAuditTellsPlayingFromDownloading(t *testing.T) {
	withPeer(t, func(t *testing.T, n *solo) {
		n.answer(opFind, having(copyIn(reconcile.Stored)))
		n.Archive.cfg.HolderOf = func(g sharelink.Grant) (audit.Party, bool) {
			return audit.Party{Kind: audit.User, ID: "ada"}, g.Holder == otherHolder
		}
		plain, personal := n.Link(time.Now(), testID), n.PersonalLink(time.Now(), testID, otherHolder)
		ctx := audit.WithActor(t.Context(), audit.Party{Kind: audit.User, ID: "operator", Address: "192.0.2.1"})
		for _, test := range []struct {
			token, file, byteRange string
			want                   []any // the actor, the action, the detail, and whether repetitions count as one
		}{
			{plain.Token, fileWebM, "", []any{plain.Label(), audit.DownloadRecording, fileWebM, false}},
			{personal.Token, fileWebM, "bytes=1-", []any{"ada", audit.PlayRecording, "", true}},
			{personal.Token, fileWebM + "?download", "bytes=1-", []any{"ada", audit.DownloadRecording, fileWebM, true}},
			{personal.Token, fileChapters, "", []any{"ada", audit.PlayRecording, "", true}},
			{personal.Token, fileWebM, "bytes=999-", nil},
			{"", fileChapters, "", []any{"operator", audit.DownloadRecording, fileChapters, false}},
		} {
			r := httptest.NewRequestWithContext(ctx, http.MethodGet, routePrefix+test.token+"/"+test.file, nil)
			r.Header.Set("Range", test.byteRange)
			n.trail = nil
			if test.token == "" {
				n.ServeFile(httptest.NewRecorder(), r, testID, test.file)
			} else {
				n.ServeHTTP(httptest.NewRecorder(), r)
			}
			var got []any
			for _, e := range n.trail {
				got = append(got, e.Actor.Label(), e.Action, e.Detail, e.Once != "")
				equal(t, "subject", []string{e.Actor.Address, e.Target.ID, e.Room}, []string{"192.0.2.1", testID, testRoom})
			}
			equal(t, test.file+" "+test.byteRange, got, test.want)
		}
	})
}

func TestRequestsShareASurveyForTwoSeconds(t *testing.T) {
	withPeer(t, func(t *testing.T, n *solo) {
		for _, found := range []reply{{Revoked: true}, having(copyIn(reconcile.Stored))} {
			n.answer(opFind, found)
			for _, pause := range []time.Duration{0, 2*time.Second - 1, 1} {
				pass(pause)
				n.get(testID, fileInfo)
			}
			n.wantPauses(opFind, 2)
		}
		n.answer(opRead, refused)
		wantStatus(t, n.get(testID, fileWebM), http.StatusServiceUnavailable)
		n.wantRequests(opFind, 2) // the copy may have been replaced
		defer n.part(testID).close(true)
		n.wantInfo(`"state":"recording"`)
		wantStatus(t, n.get(testID, fileWebM), http.StatusConflict)
		n.wantRequests(opFind, 2)
	})
}

func TestCachesAreBounded(t *testing.T) {
	withPeer(t, func(t *testing.T, n *solo) {
		n.locator.find = func(context.Context, query) (survey, error) { return survey{revoked: true}, nil }
		for i := range 4096 {
			n.locator.found[query{id: numberedID(i)}] = &finding{until: time.Now().Add(time.Second)}
			n.descriptions.ready[numberedID(i)] = description{}
			n.revocations = append(n.revocations, &revocation{holder: numberedID(i)})
		}
		n.get(testID, fileInfo)
		n.descriptions.put(time.Now(), testID, nil)
		n.Revoke(removedHolder)
		equal(t, "findings, descriptions and revocations", []int{len(n.locator.found), len(n.descriptions.ready), len(n.revocations)}, []int{1024, 4096, 4096})
		pass(2 * time.Second)
		n.get(otherID, fileInfo)
		equal(t, "findings that have not expired", len(n.locator.found), 1)
	})
}

func TestRequestsTakeTurnsAtASilentPeer(t *testing.T) {
	for _, test := range []struct {
		op      string
		want    int
		request func(n *solo, id string)
	}{
		{opFind, 1, func(n *solo, _ string) { n.get(testID, fileInfo) }},
		{opFind, 4, func(n *solo, id string) { n.get(id, fileInfo) }},
		{opFind, 8, func(n *solo, id string) { LibraryOf(n.Archive).Describe(n.t.Context(), id) }},
		{opRead, 2, func(n *solo, _ string) { n.get(testID, fileChapters) }},
	} {
		withPeer(t, func(_ *testing.T, n *solo) {
			n.answer(opFind, having(copyIn(reconcile.Stored)))
			n.answer(test.op, unanswered)
			for i := range 9 {
				n.running.Go(func() { test.request(n, numberedID(i)) })
			}
			n.wantRequests(test.op, test.want)
		}, in(Location{}))
	}
}
