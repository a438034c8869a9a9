package proxy

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"strings"
	"time"
)

// introduction is the header by which a node that passes a client on says to the next one how the client came:
//
//	Atoll-Client: <seconds since 1970> <address of the client> <scheme>://<host><path prefix> <HMAC>
//
// The HMAC (SHA-256, in hex) is over the rest of the value, the method and the path, by a key that only the cluster's nodes have. No address
// proves a node: clients may share it by NAT, or have the same one in another private network.
const introduction = "Atoll-Client"

// introductionTime is how long one is good. The clocks of a cluster's nodes differ by no more.
const introductionTime = time.Minute

// SignClient says in the header of a request that goes on to another node how its client came, in place of what proxies have said.
func SignClient(onward http.Header, client *http.Request, key []byte, now time.Time) {
	maps.DeleteFunc(onward, func(name string, _ []string) bool { return byProxy(name) })
	said := fmt.Sprintf("%d %s %s://%s%s", now.Unix(), client.RemoteAddr, client.URL.Scheme, client.Host, client.Header.Get(PrefixHeader))
	onward.Set(introduction, said+" "+introductionMAC(client, key, said))
}

// introduced returns how a client came, with the path prefix, if another node says so.
func introduced(r *http.Request, key []byte, now time.Time) (seen hop, below string, ok bool) {
	value := r.Header.Get(introduction)
	end := strings.LastIndexByte(value, ' ')
	if len(key) == 0 || end < 0 || !hmac.Equal([]byte(value[end+1:]), []byte(introductionMAC(r, key, value[:end]))) {
		return hop{}, "", false
	}
	var at int64
	var by string
	if _, err := fmt.Sscanf(value[:end], "%d %s %s", &at, &seen.client, &by); err != nil || now.Sub(time.Unix(at, 0)).Abs() > introductionTime {
		return hop{}, "", false
	}
	u, err := url.Parse(by)
	if err != nil {
		return hop{}, "", false
	}
	seen.scheme, seen.host = u.Scheme, u.Host
	return seen, u.EscapedPath(), true
}

func introductionMAC(r *http.Request, key []byte, said string) string {
	mac := hmac.New(sha256.New, key)
	_, _ = fmt.Fprintf(mac, "%s\n%s\n%s", said, r.Method, r.URL.Path) // what is said has no line break, and a method neither
	return hex.EncodeToString(mac.Sum(nil))
}
