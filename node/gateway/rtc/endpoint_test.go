package rtc

import (
	"net/http"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/pion/rtcp"
	"github.com/pion/webrtc/v4"

	"github.com/atoll-mesh/atoll/node/edge"
	"github.com/atoll-mesh/atoll/signaling/mapper"
)

func TestAnswer(t *testing.T) {
	withRig(t, func(t *testing.T, r *rig) {
		response := r.post(offer)
		header, answer := response.Header(), response.Body.String()
		if response.Code != http.StatusCreated || header.Get("Content-Type") != sdpType || header.Get("ETag") == "" ||
			!strings.HasPrefix(header.Get("Location"), endpointURL+"/a.") {
			t.Fatalf("got %d %v %s", response.Code, header, answer)
		}
		links := []string{`<stun:[fd00::1]:3478>; rel="ice-server"`, `<turn:10.0.0.1:3478?transport=udp>; rel="ice-server"; username="u"; credential="p"`}
		if !slices.Equal(header.Values("Link"), links) {
			t.Errorf("links %q", header.Values("Link"))
		}
		for text, n := range map[string]int{
			"a=ice-lite": 1, "a=candidate:": 1, " 10.0.0.1 10000 typ host": 1, "a=setup:active": 2, "a=recvonly": 2, "a=group:BUNDLE 0 1": 1,
			"profile-level-id=640c1f": 1, "a=fmtp:105 apt=106": 1, "a=rtcp-fb:106 nack": 1,
		} {
			if strings.Count(answer, text) != n {
				t.Errorf("want %d of %q in\n%s", n, text, answer)
			}
		}
		if r.last.Room != "all%20hands@conference.meet.test" {
			t.Errorf("room %q", r.last.Room)
		}
	})
}

func TestBadOffers(t *testing.T) {
	with := func(old, replacement string) string { return strings.ReplaceAll(offer, old, replacement) }
	withRig(t, func(t *testing.T, r *rig) {
		for name, c := range map[string]struct {
			body   string
			status int
		}{
			"empty":             {"", 400},
			"not SDP":           {"{}", 400},
			"no media":          {offer[:strings.Index(offer, "m=")], 400},
			"no password":       {with("a=ice-pwd", "a=x"), 400},
			"no fingerprint":    {with("sha-256 ", ""), 400},
			"no mid":            {with("a=mid:1", "a=x"), 400},
			"one mid twice":     {with("a=mid:1", "a=mid:0"), 400},
			"too large":         {offer + strings.Repeat("a=x\r\n", maxBodyBytes/5), 413},
			"receives":          {with("sendonly", "recvonly"), 422},
			"inactive":          {with("sendonly", "inactive"), 422},
			"unsupported video": {with("H264", "H265"), 422},
			"unsupported audio": {with("opus/48000/2", "PCMU/8000"), 422},
			"no BUNDLE":         {with("a=group:BUNDLE", "a=group:LS"), 422},
			"no rtcp-mux":       {with("a=rtcp-mux", "a=x"), 422},
			"many formats":      {with("106 105", strings.Repeat("106 ", 200)+"105"), 422},
			"much feedback":     {offer + strings.Repeat("a=rtcp-fb:* nack\r\n", 100), 422},
			"many attributes":   {offer + strings.Repeat("a=x\r\n", 2000), 422},
			"two videos":        {offer + "m=video 9 UDP/TLS/RTP/SAVPF 96\r\na=mid:2\r\na=rtpmap:96 VP8/90000\r\n", 422},
		} {
			if response := r.post(c.body); response.Code != c.status {
				t.Errorf("%s: got %d %s, want %d", name, response.Code, response.Body, c.status)
			}
		}
		if r.server.stack != nil || r.endpoint.Len() != 0 {
			t.Error("refused offers have left something behind")
		}
	})
}

func TestRepeatedFormatCountsOnce(t *testing.T) {
	o, err := ParseOffer(strings.Replace(offer, "106 105", "106 106 105 106", 1), Ingest)
	if err != nil || len(o.Video.Codecs) != 2 {
		t.Errorf("got %+v, %v", o, err)
	}
}

func TestRefusals(t *testing.T) {
	withRig(t, func(t *testing.T, r *rig) {
		want := func(status int, header, value, method string, headers ...string) {
			t.Helper()
			response := send(r.endpoint, method, endpointURL, offer, append([]string{"Content-Type", sdpType}, headers...)...)
			if response.Code != status || response.Header().Get(header) != value {
				t.Errorf("got %d %v, want %d with %s: %s", response.Code, response.Header(), status, header, value)
			}
		}
		want(401, "WWW-Authenticate", "Bearer", "POST")
		want(401, "WWW-Authenticate", `Bearer error="invalid_token"`, "POST", "Authorization", "Bearer other")
		want(415, "Accept-Post", sdpType, "POST", "Content-Type", "text/plain")
		want(405, "Allow", "POST, GET, HEAD, OPTIONS", "PUT")
		want(200, "Accept-Post", sdpType, "OPTIONS")
		want(204, "Content-Type", "", "GET")
		if r.server.stack != nil {
			t.Error("pion runs although nobody was admitted")
		}
		r.post(offer)
		r.post(offer)
		want(503, "Retry-After", "5", "POST", "Authorization", "Bearer key")
		time.Sleep(connectTimeout + time.Second) // neither has connected
		want(201, "Retry-After", "", "POST", "Authorization", "Bearer key")
		r.away = true
		want(503, "Retry-After", "5", "POST")
		r.origin = "https://b.meet.test"
		want(307, "Location", "https://b.meet.test/whip/All%20Hands", "POST")
	})
}

func TestSessionURLWorksAtAnyNode(t *testing.T) {
	const trickle = "a=ice-ufrag:abcd\r\nm=audio 9 RTP/AVP 0\r\na=mid:0\r\na=candidate:1 1 udp 1 192.0.2.1 9 typ host\r\n"
	withRig(t, func(t *testing.T, r *rig) {
		for _, at := range []*Endpoint{r.endpoint, r.newServer("b").NewEndpoint(EndpointConfig{})} {
			created := r.post(offer).Header()
			url, etag := created.Get("Location"), created.Get("ETag")
			for i, c := range []struct {
				method, url, ifMatch, body string
				status                     int
			}{
				{"PATCH", url, etag, trickle, 204},
				{"PATCH", url, "", trickle, 428},
				{"PATCH", url, `"other"`, trickle, 412},
				{"PATCH", url, "*", "a=ice-ufrag:next\r\na=ice-pwd:9876543210987654321098\r\n", 422},
				{"PATCH", url, etag, "hello", 400},
				{"PATCH", url, etag, "a=candidate:1 1", 400},
				{"POST", url, "", "", 405},
				{"DELETE", url + "A", "", "", 404},
				{"DELETE", strings.Replace(url, "/a.", "/gone.", 1), "", "", 404},
				{"GET", url, "", "", 204},
				{"DELETE", url, "", "", 200},
				{"DELETE", url, "", "", 404},
			} {
				if got := send(at, c.method, c.url, c.body, "Content-Type", fragmentType, "If-Match", c.ifMatch); got.Code != c.status {
					t.Errorf("request %d: got %d %s, want %d", i, got.Code, got.Body, c.status)
				}
			}
			if r.endpoint.Len() != 0 {
				t.Error("the session has outlived its DELETE")
			}
		}
	})
}

func TestSessionEndsWhenItsClientVanishes(t *testing.T) {
	withRig(t, func(t *testing.T, r *rig) {
		_, host := r.connect()
		time.Sleep(time.Minute)
		if r.endpoint.Len() != 1 {
			t.Fatal("a live session has ended")
		}
		host.Close()
		time.Sleep(disconnectedTimeout + failedTimeout + 2*livenessInterval)
		if r.endpoint.Len() != 0 {
			t.Error("the session has outlived its client")
		}
	})
}

func TestCloseTellsTheClient(t *testing.T) {
	withRig(t, func(t *testing.T, r *rig) {
		pc, _ := r.connect()
		r.last.Close()
		time.Sleep(time.Second)
		if state := pc.ConnectionState(); state != webrtc.PeerConnectionStateClosed {
			t.Errorf("the client is %v", state)
		}
	})
}

func TestDeleteMayFollowTheEndOfDTLS(t *testing.T) {
	withRig(t, func(t *testing.T, r *rig) {
		pc, _ := r.connect()
		r.must(pc.Close())
		time.Sleep(time.Second)
		if r.endpoint.Len() != 0 {
			t.Error("the session has outlived its close_notify")
		}
		for _, want := range []int{http.StatusOK, http.StatusNotFound} {
			if got := send(r.endpoint, http.MethodDelete, endpointURL+"/"+r.last.id, "").Code; got != want {
				t.Errorf("got %d, want %d", got, want)
			}
		}
	})
}

func TestSessionWithTooManySSRCsEnds(t *testing.T) {
	withRig(t, func(t *testing.T, r *rig) {
		pc, _ := r.connect()
		for ssrc := range uint32(maxStreams + 1) {
			r.must(pc.WriteRTCP([]rtcp.Packet{&rtcp.PictureLossIndication{MediaSSRC: ssrc}}))
		}
		time.Sleep(time.Second)
		if r.endpoint.Len() != 0 {
			t.Error("the session goes on")
		}
	})
}

func TestHandshakesPerAddressAreBounded(t *testing.T) {
	withRig(t, func(t *testing.T, r *rig) {
		r.endpoint.cfg.MaxSessions = func() int { return maxHandshakes }
		for range maxHandshakesPerAddress {
			if response := r.post(offer); response.Code != http.StatusCreated {
				t.Fatalf("got %d", response.Code)
			}
		}
		if response := r.post(offer); response.Code != http.StatusServiceUnavailable {
			t.Errorf("got %d above the limit", response.Code)
		}
	})
}

func FuzzOffer(f *testing.F) {
	f.Add(offer)
	f.Add(offer + "a=rid:h send\r\na=rid:l send\r\na=simulcast:send h;l\r\nm=application 9 UDP/DTLS/SCTP webrtc-datachannel\r\na=mid:2\r\n")
	f.Fuzz(func(t *testing.T, body string) {
		withRig(t, func(t *testing.T, r *rig) {
			if response := r.post(body); !slices.Contains([]int{201, 400, 413, 422}, response.Code) {
				t.Errorf("got %d %s", response.Code, response.Body)
			}
		})
	})
}

func TestLikeliestCandidateIsFirst(t *testing.T) {
	for _, c := range []struct{ host, client, want string }{
		{"meet.test", "198.51.100.7", "203.0.113.1"},
		{"meet.test", "10.1.1.1", "10.0.0.1"},
		{"meet.test", "2001:db8::7", "2001:db8::1"},
		{"10.0.0.1", "198.51.100.7", "10.0.0.1"},
	} {
		var all []edge.Candidate
		for _, ip := range []string{"2001:db8::1", "10.0.0.1", "203.0.113.1"} {
			all = append(all, edge.Candidate{Addr: netip.AddrPortFrom(netip.MustParseAddr(ip), 10000)})
		}
		if got := orderCandidates(all, c.host, netip.MustParseAddr(c.client))[0].Addr.Addr().String(); got != c.want {
			t.Errorf("%+v: got %s", c, got)
		}
	}
}

// The values are those of roomOfPath in the web client.
func TestRoomIsSpelledAsInThePage(t *testing.T) {
	for path, want := range map[string]string{
		"All-Hands":         "all-hands",
		"Q%26A":             "q%26a",
		"Q&A":               "qa",
		"C%2B%2B%20%282%29": "c%2b%2b%20(2)",
		"%20Ann%27s":        "anns",
		"B%C3%9CRO":         "b%c3%bcro",
		"100%2528":          "100%2528",
	} {
		if got, ok := (mapper.Mapper{Domain: "example.org"}).OfLink("", path); !ok || got != want+"@conference.example.org" {
			t.Errorf("%s is the room %s, %v; want %s", path, got, ok, want)
		}
	}
}
