package forwarded

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
)

// clientHeader describes the original request when one node proxies a client to another:
//
//	Atoll-Client: <Unix time in seconds> <client address> <scheme>://<host><path prefix> <HMAC>
//
// The HMAC (SHA-256, in hex) covers the rest of the value, the method and the path. Only the cluster's nodes have its
// key. A source address cannot authenticate a node: clients may share it through NAT, or have the same address in
// another private network.
const clientHeader = "Atoll-Client"

// maxClockSkew is how long a header is valid. The clocks of a cluster's nodes differ by less.
const maxClockSkew = time.Minute

// SignClient replaces the forwarding headers of a request to another node with a signed Atoll-Client header that
// describes the client's request.
func SignClient(outgoing http.Header, client *http.Request, key []byte, now time.Time) {
	maps.DeleteFunc(outgoing, func(name string, _ []string) bool { return isForwardingHeader(name) })
	payload := fmt.Sprintf("%d %s %s://%s%s", now.Unix(), client.RemoteAddr, client.URL.Scheme, client.Host, client.Header.Get(PrefixHeader))
	outgoing.Set(clientHeader, payload+" "+clientHeaderMAC(client, key, payload))
}

// verifyClient returns the original request and its path prefix if r has a valid Atoll-Client header.
func verifyClient(r *http.Request, keys identity.Keys, now time.Time) (original hop, prefix string, ok bool) {
	value := r.Header.Get(clientHeader)
	end := strings.LastIndexByte(value, ' ')
	signed := func(key []byte) bool {
		return len(key) > 0 && hmac.Equal([]byte(value[end+1:]), []byte(clientHeaderMAC(r, key, value[:end])))
	}
	if keys == nil || end < 0 || !slices.ContainsFunc(keys(), signed) {
		return hop{}, "", false
	}
	var signedAt int64
	var baseURL string
	if _, err := fmt.Sscanf(value[:end], "%d %s %s", &signedAt, &original.client, &baseURL); err != nil || now.Sub(time.Unix(signedAt, 0)).Abs() > maxClockSkew {
		return hop{}, "", false
	}
	u, err := url.Parse(baseURL)
	if err != nil {
		return hop{}, "", false
	}
	original.scheme = u.Scheme
	original.host = u.Host
	return original, u.EscapedPath(), true
}

func clientHeaderMAC(r *http.Request, key []byte, payload string) string {
	mac := hmac.New(sha256.New, key)
	_, _ = fmt.Fprintf(mac, "%s\n%s\n%s", payload, r.Method, r.URL.Path) // neither payload nor method contains a line break
	return hex.EncodeToString(mac.Sum(nil))
}
