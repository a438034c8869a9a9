// Package roomtest uses a node's logins, stored rooms, links and recordings as their holders do, on simnet or real
// sockets. It knows only the public routes and stanzas, so it also works with the last release.
//
// A method that returns a bool reports whether the node lets the holder in. An answer that is neither that nor a
// deliberate refusal ends the test.
package roomtest

import (
	"context"
	"encoding/json"
	"fmt"
	"net"
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/atoll-mesh/atoll/tools/testhttp"
)

// Node is an HTTP port of a node whose domain is localhost.
type Node struct {
	T       *testing.T
	Address string
	Dial    func(ctx context.Context, network, address string) (net.Conn, error) // nil for real sockets
}

// Room is a stored room as its owner was shown it.
type Room struct {
	ID, Name, Role, Warning string
	Keys                    struct{ Host, Stream, Viewer string }
	DialIn                  struct{ PIN string } `json:"dial_in"`
}

// Route returns the room's route in the API.
func (r Room) Route() string { return "stored-rooms/" + r.ID }

// Recording is an entry in a list of recordings. Its token is a playback pass.
type Recording struct{ ID, State, Role, Token string }

func (n Node) fetch(method, path, bearer, contentType, body string) (*http.Response, string) {
	n.T.Helper()
	r := testhttp.Request(n.T.Context(), n.T, method, "http://"+n.Address+path, strings.NewReader(body))
	r.Header.Set("Content-Type", contentType)
	if bearer != "" {
		r.Header.Set("Authorization", "Bearer "+bearer)
	}
	transport := &http.Transport{DialContext: n.Dial, DisableKeepAlives: true}
	response, text := testhttp.Fetch(n.T, transport.RoundTrip, r)
	refusals := []int{http.StatusUnauthorized, http.StatusForbidden, http.StatusNotFound, http.StatusGone}
	if !isSuccess(response) && !slices.Contains(refusals, response.StatusCode) {
		n.T.Fatalf("%s %s: %s: %s", method, r.URL, response.Status, text)
	}
	return response, text
}

func isSuccess(r *http.Response) bool { return r.StatusCode/100 == 2 }

func (n Node) call(bearer, request, body string, result any) error {
	n.T.Helper()
	method, route, _ := strings.Cut(request, " ")
	response, text := n.fetch(method, "/api/v1/"+route, bearer, "application/json", body)
	if !isSuccess(response) {
		return fmt.Errorf("%s at %s: %s: %s", request, n.Address, response.Status, text)
	}
	if result != nil && json.Unmarshal([]byte(text), result) != nil {
		n.T.Fatalf("%s: got %s, want a %T", request, text, result)
	}
	return nil
}

// Try sends a request such as "GET session" to the API, and decodes the response into result, unless that is nil.
func (n Node) Try(bearer, request, body string, result any) bool {
	n.T.Helper()
	return n.call(bearer, request, body, result) == nil
}

// Must is [Node.Try] for a request that must succeed.
func (n Node) Must(bearer, request, body string, result any) {
	n.T.Helper()
	if err := n.call(bearer, request, body, result); err != nil {
		n.T.Fatal(err)
	}
}

// LogIn returns a session token, or "" if the login is refused.
func (n Node) LogIn(name, password string) string {
	n.T.Helper()
	var session struct{ Token string }
	n.Try("", "POST session", fmt.Sprintf(`{"name": %q, "password": %q}`, name, password), &session)
	return session.Token
}

// Accepts tries a session token or a JWT.
func (n Node) Accepts(token string) bool {
	n.T.Helper()
	return token != "" && n.Try(token, "GET session", "", nil)
}

// Store stores a room with a lobby and a co-host.
func (n Node) Store(bearer, name, coHost string) (r Room) {
	n.T.Helper()
	settings := fmt.Sprintf(`{"name": %q, "access": "lobby", "co_hosts": [%q]}`, name, coHost)
	n.Must(bearer, "POST stored-rooms", settings, &r)
	return r
}

// Show returns a room as the bearer sees it now, or the zero value.
func (n Node) Show(bearer string, r Room) (shown Room) {
	n.T.Helper()
	n.Try(bearer, "GET "+r.Route(), "", &shown)
	return shown
}

// Recording returns a recording as the bearer sees it now, or the zero value.
func (n Node) Recording(bearer, id string) (shown Recording) {
	n.T.Helper()
	n.Try(bearer, "GET owned-recordings/"+id, "", &shown)
	return shown
}

// Share returns the token of a new link to a recording.
func (n Node) Share(bearer, id string) string {
	n.T.Helper()
	var link struct{ Token string }
	n.Must(bearer, "POST owned-recordings/"+id+"/links", "{}", &link)
	return link.Token
}

// Plays tries a recording's link or pass.
func (n Node) Plays(token string) bool {
	n.T.Helper()
	return n.Try("", "GET recordings/"+token+"/video.webm", "", nil)
}

// Captions tries a captioner's key.
func (n Node) Captions(r Room, key string) bool {
	n.T.Helper()
	path := "/closedcaption?seq=1&id=" + r.Name + "&signature=" + key
	response, _ := n.fetch(http.MethodPost, path, "", "text/plain", "Hi.")
	return isSuccess(response)
}

// Streams tries a room's stream key. A meeting must be running.
func (n Node) Streams(r Room) bool {
	n.T.Helper()
	return n.offer("/whip/"+r.Name, r.Keys.Stream, "sendonly")
}

// Watches tries a room's link for viewers, as a user who is no host. A broadcast must be running.
func (n Node) Watches(token string, r Room) bool {
	n.T.Helper()
	return n.offer("/whep/"+r.Name, token+"~"+r.Keys.Viewer, "recvonly")
}

// Offer returns an SDP offer for WHIP (sendonly) or WHEP (recvonly), which no media will follow.
func Offer(direction string) string {
	return strings.Join([]string{
		"v=0", "o=- 1 1 IN IP4 0.0.0.0", "s=-", "t=0 0", "a=group:BUNDLE 0", "m=audio 9 UDP/TLS/RTP/SAVPF 111",
		"c=IN IP4 0.0.0.0", "a=mid:0", "a=ice-ufrag:test", "a=ice-pwd:0123456789abcdef01234567",
		"a=fingerprint:sha-256 " + strings.Repeat("AB:", 31) + "AB", "a=setup:actpass",
		"a=" + direction, "a=rtcp-mux", "a=rtpmap:111 opus/48000/2", "a=ssrc:1 cname:test", "",
	}, "\r\n")
}

func (n Node) offer(path, key, direction string) bool {
	n.T.Helper()
	response, _ := n.fetch(http.MethodPost, path, key, "application/sdp", Offer(direction))
	if session, err := response.Location(); err == nil {
		n.fetch(http.MethodDelete, session.RequestURI(), key, "", "")
	}
	return isSuccess(response)
}
