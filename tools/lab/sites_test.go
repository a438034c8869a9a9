//go:build lab && long && linux

package lab_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/atoll-mesh/atoll/tools/lab"
)

// site returns an nginx server block that terminates TLS for one name.
func (c *doctorLab) site(address, name, location string) string {
	chain, _, key := c.authority.issue(c.T, name, time.Now().Add(80*24*time.Hour), name)
	return fmt.Sprintf("server { listen %s:443 ssl; ssl_certificate %s; ssl_certificate_key %s; location / { %s } }\n", address, chain, key, location)
}

// nginx runs nginx with the given server blocks on a host.
func (c *doctorLab) nginx(host *lab.Namespace, servers ...string) {
	c.Helper()
	folder := c.Folder("nginx-" + host.Name)
	file := filepath.Join(folder, "conf")
	text := fmt.Sprintf(strings.Replace(proxyFrame, "server { %[2]s }", "%[2]s", 1), folder, strings.Join(servers, "\n"))
	if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
		c.Fatal(err)
	}
	if _, err := host.Start("nginx", "nginx", "-e", "stderr", "-p", folder, "-c", file); err != nil {
		c.Fatal(err)
	}
}

const (
	passed = `proxy_http_version 1.1; proxy_pass http://%s; proxy_set_header Host $host; proxy_set_header X-Forwarded-For $remote_addr; `
	secure = `proxy_set_header X-Forwarded-Proto https; `
	socket = `proxy_set_header Upgrade $http_upgrade; proxy_set_header Connection $onward; `
)
