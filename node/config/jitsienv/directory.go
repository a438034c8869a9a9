package jitsienv

import (
	"cmp"
	"io"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"unicode/utf8"

	"github.com/atoll-mesh/atoll/node/config/cafile"
)

const (
	systemCAs  = "/etc/ssl/certs/ca-certificates.crt"
	maxCABytes = 1 << 20
)

// convertDirectory writes login.directory from the variables of saslauthd, and reports whether it could.
func (c *converter) convertDirectory() bool {
	if !c.resolved("LDAP_URL", "LDAP_BASE", "LDAP_FILTER", "LDAP_BINDDN", "LDAP_BINDPW", "LDAP_AUTH_METHOD") {
		return false
	}
	servers := strings.Fields(strings.ReplaceAll(c.value("LDAP_URL"), ",", " "))
	filter, ok := nameTemplate(cmp.Or(c.value("LDAP_FILTER"), "uid=%u"))
	if !ok {
		c.block("LDAP_FILTER", "only %u and %U have a counterpart")
		return false
	}
	var directory section
	directory.set("servers", servers)
	directory.set("base", c.value("LDAP_BASE"))
	ok = c.acceptsDirectory("LDAP_URL", "servers", servers)
	ok = c.acceptsDirectory("LDAP_BASE", "base", c.value("LDAP_BASE")) && ok
	filterKey := "filter"
	switch method := cmp.Or(c.value("LDAP_AUTH_METHOD"), "bind"); {
	case method == "fastbind": // the filter is the name that users bind with
		filterKey = "bind"
	case method != "bind" && method != "custom":
		c.block("LDAP_AUTH_METHOD", "unknown method; want bind, custom or fastbind")
		return false
	case !strings.HasPrefix(filter, "("):
		filter = "(" + filter + ")"
	}
	directory.set(filterKey, filter)
	if !c.acceptsDirectory("LDAP_FILTER", filterKey, filter) || !ok {
		return false
	}
	if account := c.value("LDAP_BINDDN"); account != "" && filterKey != "bind" {
		if c.value("LDAP_BINDPW") == "" {
			c.block("LDAP_BINDPW", "want the password of LDAP_BINDDN")
			return false
		}
		if err := c.validateDirectory(map[string]any{"bind": account, "password-file": os.DevNull}); err != nil {
			c.block("LDAP_BINDDN", err.Error())
			return false
		}
		file, ok := c.secretFile("LDAP_BINDPW", "directory-password")
		if !ok {
			return false
		}
		c.files = append(c.files, file)
		directory.set("bind", account)
		directory.set("password-file", file.Path)
		c.mapped("LDAP_BINDDN", "login.directory.bind", "")
		c.mapped("LDAP_BINDPW", "login.directory.password-file", "")
	}
	c.convertDirectoryTLS(&directory, servers)
	c.settings.set("login.directory", directory)
	c.mapped("LDAP_BASE", "login.directory.base", "")
	c.mapped("LDAP_FILTER", "login.directory."+filterKey, "")
	c.mapped("LDAP_AUTH_METHOD", "login.directory", "")
	c.unneeded("LDAP_VERSION", "a node speaks version 3")
	return true
}

// nameTemplate translates the placeholders of saslauthd. %U is the name without its domain, and XMPP names have none.
func nameTemplate(text string) (string, bool) {
	parts := strings.Split(text, "%%")
	for i, part := range parts {
		parts[i] = strings.NewReplacer("%u", "{name}", "%U", "{name}").Replace(part)
		if strings.Contains(parts[i], "%") {
			return "", false
		}
	}
	return strings.Join(parts, "%"), true
}

// acceptsDirectory validates one key of an otherwise valid section, and blocks the variable if a node refuses it.
func (c *converter) acceptsDirectory(name, key string, value any) bool {
	if !utf8.ValidString(c.value(name)) {
		c.block(name, "the value is not UTF-8")
		return false
	}
	err := c.validateDirectory(map[string]any{key: value})
	if err != nil {
		c.block(name, err.Error())
	}
	return err == nil
}

func (c *converter) validateDirectory(keys map[string]any) error {
	directory := map[string]any{"servers": "ldaps://ldap.example.org", "base": "dc=example,dc=org"}
	maps.Copy(directory, keys)
	return c.validate("login", toJSON(map[string]any{"directory": directory}))
}

func (c *converter) convertDirectoryTLS(directory *section, servers []string) {
	const verified = "a node always verifies the certificate; name a private CA, or the server's own certificate, in login.directory.ca-file"
	note := ""
	switch plaintext := !enabled(c.value("LDAP_START_TLS")) && strings.Contains(c.value("LDAP_URL"), "ldap://"); {
	case plaintext && c.validateDirectory(map[string]any{"servers": servers, "start-tls": false}) == nil:
		directory.set("start-tls", false)
	case plaintext:
		note = "a node sends no passwords in clear text, so the server has to offer StartTLS"
	case !enabled(c.value("LDAP_TLS_CHECK_PEER")):
		note = verified
	}
	c.mapped("LDAP_URL", "login.directory.servers", note)
	c.mapped("LDAP_START_TLS", "login.directory.start-tls", "")
	c.unneeded("LDAP_USE_TLS", "TLS follows from the URL")
	if enabled(c.value("LDAP_TLS_CHECK_PEER")) {
		c.unneeded("LDAP_TLS_CHECK_PEER", "always on")
	}
	c.unsupported("LDAP_TLS_CHECK_PEER", "it cannot be turned off")
	c.unsupported("LDAP_TLS_CIPHERS", "a node selects the ciphers itself")
	if filepath.Clean(c.value("LDAP_TLS_CACERT_DIR")) == filepath.Dir(systemCAs) {
		c.unneeded("LDAP_TLS_CACERT_DIR", "a node trusts the system's CAs")
	}
	c.unsupported("LDAP_TLS_CACERT_DIR", "put its certificates into one file, and name that in login.directory.ca-file")

	const name = "LDAP_TLS_CACERT_FILE"
	if path := c.value(name); path == systemCAs {
		c.unneeded(name, "a node trusts the system's CAs")
	} else if contents := readCAs(c.hostPath(path)); contents != nil {
		file := File{Path: filepath.Join(c.Folder, "directory-ca.pem"), Contents: contents}
		c.files = append(c.files, file)
		directory.set("ca-file", file.Path)
		c.mapped(name, "login.directory.ca-file", "")
	}
	c.unsupported(name, "no certificate is at this path outside the container; copy it, and name it in login.directory.ca-file")
}

// hostPath returns where a file of Prosody's container is on the host, if it is in the volume /config.
func (c *converter) hostPath(path string) string {
	rest, inVolume := strings.CutPrefix(path, "/config/")
	if !inVolume {
		return path
	}
	folder := c.value("CONFIG")
	if inHome, ok := strings.CutPrefix(folder, "~/"); ok {
		home, _ := lookupEnv(c.Environ, "HOME")
		folder = filepath.Join(home, inHome)
	} else if !filepath.IsAbs(folder) {
		folder = filepath.Join(c.Source, folder)
	}
	return filepath.Join(folder, "prosody", "config", rest)
}

// readCAs returns nil unless the path is a file with certificates.
func readCAs(path string) []byte {
	if info, err := os.Stat(path); err != nil || !info.Mode().IsRegular() {
		return nil
	}
	file, err := os.Open(path)
	if err != nil {
		return nil
	}
	defer func() { _ = file.Close() }()
	contents, err := io.ReadAll(io.LimitReader(file, maxCABytes))
	if _, invalid := cafile.Parse(contents); err != nil || invalid != nil {
		return nil
	}
	return contents
}
