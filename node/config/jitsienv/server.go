package jitsienv

import (
	"cmp"
	"fmt"
	"net/netip"
	"net/url"
	"strconv"
	"strings"

	"github.com/atoll-mesh/atoll/node/config"
)

const letsEncryptStaging = "https://acme-staging-v02.api.letsencrypt.org/directory"

// convertListeners fails for a port that it cannot read, because the default listens on all addresses.
func (c *converter) convertListeners() error {
	if enabled(c.value("DISABLE_HTTPS")) {
		c.set("DISABLE_HTTPS", "https", "off", "set proxies if the reverse proxy is on another machine")
		c.unneeded("HTTPS_PORT", "DISABLE_HTTPS is on")
	}
	c.unneeded("DISABLE_HTTPS", "it is off")
	// HTTP_PORT is the host's side of a Compose port mapping, so it may have an address.
	for _, l := range []struct{ name, setting string }{{"HTTP_PORT", "http"}, {"HTTPS_PORT", "https"}, {"JVB_PORT", "media"}} {
		v := c.variables[l.name]
		if _, done := c.entries[l.name]; done || v.value == "" && v.doubt != unresolved {
			continue
		}
		address := v.value
		if !strings.Contains(address, ":") {
			address = ":" + address
		}
		if v.doubt == unresolved {
			return fmt.Errorf("line %d: %s: %s", v.line, l.name, unsetReference)
		}
		if _, err := config.ParseAddr(address); err != nil {
			return fmt.Errorf("line %d: %s is not a port; want one such as 8000 or 127.0.0.1:8000", v.line, l.name)
		}
		c.settings.set(l.setting, address)
		c.mapped(l.name, l.setting, "")
	}
	if c.validate("log", "info") != nil {
		return fmt.Errorf("HTTP_PORT, HTTPS_PORT and JVB_PORT conflict with each other or with the node's other ports (%s)", otherPorts())
	}
	return nil
}

func otherPorts() string {
	d := config.Default()
	return fmt.Sprintf("http %d, turn %d, mesh %d, admin %d", d.HTTP.Port, d.TURN.Port, d.Mesh.Port, d.Admin.Port)
}

func (c *converter) convertDomain() {
	if text := c.value("PUBLIC_URL"); text != "" {
		if !strings.Contains(text, "://") {
			text = "https://" + text
		}
		u, err := url.Parse(text)
		if err != nil {
			u = new(url.URL)
		}
		note := ""
		if strings.Trim(u.Path, "/") != "" {
			note = "for its path, the reverse proxy has to send X-Forwarded-Prefix"
		}
		if _, err := netip.ParseAddr(u.Hostname()); err == nil {
			c.unneeded("PUBLIC_URL", "a node is reachable by its IP address without a domain")
		} else if c.set("PUBLIC_URL", "domain", u.Hostname(), note) {
			c.domain = u.Hostname()
		}
	}
	name := c.value("LETSENCRYPT_DOMAIN")
	switch {
	case name == "" || !enabled(c.value("ENABLE_LETSENCRYPT")):
	case strings.EqualFold(name, c.domain):
		c.mapped("LETSENCRYPT_DOMAIN", "domain", "")
	case c.domain != "":
		c.unsupported("LETSENCRYPT_DOMAIN", "the certificate is for the host of PUBLIC_URL")
	case c.set("LETSENCRYPT_DOMAIN", "domain", name, ""):
		c.domain = name
	}
}

func (c *converter) convertACME() {
	const name = "ENABLE_LETSENCRYPT"
	if !enabled(c.value(name)) || enabled(c.value("DISABLE_HTTPS")) {
		c.unneededBelow("LETSENCRYPT_", "Jitsi ordered no certificate")
		c.unneeded(name, "Jitsi ordered no certificate")
		return
	}
	directory, note := "letsencrypt", "the node accepts the terms of the CA, which has to reach it on port 80 or 443"
	switch server := c.value("LETSENCRYPT_ACME_SERVER"); {
	case server == "letsencrypt_test" || enabled(c.value("LETSENCRYPT_USE_STAGING")):
		directory = letsEncryptStaging
	case server == "":
		note = "Let's Encrypt replaces Jitsi's default, ZeroSSL; " + note
	case strings.HasPrefix(server, "https://"):
		directory = server
	case server != "letsencrypt":
		c.unsupported("LETSENCRYPT_ACME_SERVER", "set acme to the directory URL of this CA; until then the certificate is self-signed")
		c.unsupported(name, "see LETSENCRYPT_ACME_SERVER")
		return
	}
	if !c.set(name, "acme", directory, note) {
		return
	}
	c.mapped("LETSENCRYPT_ACME_SERVER", "acme", "")
	c.mapped("LETSENCRYPT_USE_STAGING", "acme", "")
	if email := c.value("LETSENCRYPT_EMAIL"); email != "" {
		c.set("LETSENCRYPT_EMAIL", "acme-email", email, "")
	}
}

func (c *converter) convertAdvertise() {
	name := "JVB_ADVERTISE_IPS"
	if c.value(name) == "" {
		name = "DOCKER_HOST_ADDRESS"
	}
	var endpoints []string
	note := ""
	for i, item := range items(c.value(name)) {
		if ip, port, found := strings.Cut(item, "#"); found && strings.Contains(ip, ":") {
			item = "[" + ip + "]:" + port
		} else if found {
			item = ip + ":" + port
		}
		if c.validate("advertise", item) != nil {
			note += fmt.Sprintf("entry %d is left out, because it is not an IP address that clients can reach; ", i+1)
			continue
		}
		endpoints = append(endpoints, item)
	}
	if note = strings.TrimSuffix(note, "; "); len(endpoints) > 0 {
		c.set(name, "advertise", strings.Join(endpoints, ","), note)
	}
	c.unsupported(name, note)
	c.unneeded("DOCKER_HOST_ADDRESS", "JVB_ADVERTISE_IPS replaces it")
}

// The range of the setting max-room-size.
const minRoomSize, maxRoomSize = 2, 500

func (c *converter) convertLimits() {
	if size, err := strconv.Atoi(strings.TrimSpace(c.value("MAX_PARTICIPANTS"))); err == nil {
		limited, note := min(max(size, minRoomSize), maxRoomSize), ""
		if limited != size {
			note = fmt.Sprintf("changed to %d, the nearest size that a node allows", limited)
		}
		c.set("MAX_PARTICIPANTS", "max-room-size", strconv.Itoa(limited), note)
	} else if c.mayBeOn("MAX_PARTICIPANTS") {
		c.settings.set("max-room-size", strconv.Itoa(minRoomSize))
		c.block("MAX_PARTICIPANTS", fmt.Sprintf("it is not a number, so max-room-size is %d", minRoomSize))
	}
	if level := c.value("LOG_LEVEL"); level != "" {
		c.set("LOG_LEVEL", "log", level, "")
	}
	regions := []string{"JVB_OCTO_REGION", "JICOFO_OCTO_REGION", "DEPLOYMENTINFO_REGION"}
	region := cmp.Or(c.value(regions[0]), c.value(regions[1]), c.value(regions[2]))
	for _, name := range regions {
		if region != "" && c.value(name) == region {
			c.set(name, "region", region, "")
		}
		c.unsupported(name, "a node has one region")
	}
}
