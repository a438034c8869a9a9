//go:build lab && long && linux

package lab_test

import (
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/tools/lab"
)

// outerProxy terminates TLS and serves the node under a path. innerProxy, on another machine, passes its headers on.
const (
	outerProxy = `listen 8443 ssl; ssl_certificate %[2]s/pem; ssl_certificate_key %[2]s/pem;
		location / { return 404; }
		location /meet/ { proxy_pass http://%[1]s:8081/; proxy_set_header X-Forwarded-Proto $scheme; proxy_set_header X-Forwarded-Prefix /meet; %[3]s }`
	innerProxy  = `listen 8081; location / { proxy_pass http://%[1]s:8080; %[3]s }`
	bothProxies = `proxy_http_version 1.1; proxy_set_header Upgrade $http_upgrade; proxy_set_header Connection $onward;
		proxy_set_header Host $http_host; proxy_set_header X-Forwarded-For $proxy_add_x_forwarded_for;`
	proxyFrame = `daemon off; user root; pid %[1]s/pid; error_log stderr; events {}
		http { access_log off; client_body_temp_path %[1]s; proxy_temp_path %[1]s; fastcgi_temp_path %[1]s; uwsgi_temp_path %[1]s; scgi_temp_path %[1]s;
		map $http_upgrade $onward { default upgrade; "" close; } server { %[2]s } }`
)

// TestBehindTwoProxies has one participant connect through two nginx on separate machines, and one directly.
func TestBehindTwoProxies(t *testing.T) {
	l := lab.New(t, lab.Topology{Regions: []lab.Region{{Name: "eu", Nodes: 3, Clients: 2}}, Seed: 1})
	node, inner, outer := l.Nodes("eu")[0], l.Nodes("eu")[1], l.Nodes("eu")[2]
	c, err := l.Cluster(program(t))
	if err != nil {
		t.Fatal(err)
	}
	member, err := c.Start("eu", "--https", "off", "--proxies", fmt.Sprintf("%s,%s", inner.Addr(), outer.Addr()))
	if err != nil {
		t.Fatal(err)
	}
	site := fmt.Sprintf("https://%s:8443/meet", outer.Addr())
	for _, p := range []struct {
		at, to *lab.Namespace
		server string
	}{{inner, node, innerProxy}, {outer, inner, outerProxy}} {
		folder := l.Folder("nginx-" + p.at.Name)
		if err := os.WriteFile(filepath.Join(folder, "pem"), certificate(t), 0o600); err != nil {
			t.Fatal(err)
		}
		file := filepath.Join(folder, "conf")
		text := fmt.Sprintf(proxyFrame, folder, fmt.Sprintf(p.server, p.to.Addr(), folder, bothProxies))
		if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		if _, err := p.at.Start("nginx", "nginx", "-e", "stderr", "-p", folder, "-c", file); err != nil {
			t.Fatal(err)
		}
	}

	var pages []*lab.Page
	for k, origin := range []string{site, member.Origin()} {
		b, err := l.Browser(l.Clients("eu")[k], lab.BrowserOptions{
			Media: lab.Media{Participant: uint8(k + 1)}, Secure: []string{member.Origin()}, Window: lab.Window{Width: 800, Height: 600},
		})
		if err != nil {
			t.Fatal(err)
		}
		page, err := b.Open(origin + "/proxied")
		if err != nil {
			t.Fatal(err)
		}
		if err := page.Click("[data-testid=join]"); err != nil {
			t.Fatal(err)
		}
		pages = append(pages, page)
	}
	for k, page := range pages {
		if err := page.WaitVideos(1, 30*time.Second); err != nil {
			t.Errorf("participant %d: %v", k+1, err)
		}
	}
	var told string
	if err := pages[0].Eval("config.websocket", &told); err != nil || told != strings.Replace(site, "https", "wss", 1)+"/xmpp-websocket" {
		t.Errorf("clients behind the proxies get the URL %s, %v", told, err)
	}
}

// certificate returns a self-signed certificate and its key.
func certificate(t *testing.T) []byte {
	t.Helper()
	s := httptest.NewTLSServer(nil)
	defer s.Close()
	key, err := x509.MarshalPKCS8PrivateKey(s.TLS.Certificates[0].PrivateKey)
	if err != nil {
		t.Fatal(err)
	}
	return append(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: s.Certificate().Raw}), pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: key})...)
}
