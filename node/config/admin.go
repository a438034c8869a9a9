package config

import (
	"fmt"
	"path/filepath"
	"strings"
	"syscall"
)

const (
	socketPrefix = "unix:"
	// maxSocketPath leaves room for the terminating zero.
	maxSocketPath = len(syscall.RawSockaddrUnix{}.Path) - 1
)

// ParseAdmin parses the address of the admin API: what [ParseAddr] accepts, "unix:PATH", or a path that begins with a
// slash, a dot or the home folder.
func ParseAdmin(text, home string) (Addr, error) {
	addr, err := ParseAddr(text)
	if err == nil {
		return addr, nil
	}
	path, isSocket := strings.CutPrefix(text, socketPrefix)
	if !isSocket && strings.IndexAny(text, "/.~$") != 0 {
		return Addr{}, invalid(locate(err, "").What, "host:port, :port, unix:PATH or off")
	}
	if path, err = parsePath(path, home); err != nil {
		return Addr{}, err
	}
	path = filepath.Clean(path)
	switch {
	case path[0] == '@':
		return Addr{}, invalid(quote(text)+" is an abstract socket, which every user of this machine can reach", "the path of a file")
	case len(path) > maxSocketPath:
		return Addr{}, invalid(fmt.Sprintf("the path of the socket has %d bytes", len(path)), fmt.Sprintf("at most %d, such as /run/atoll/admin.sock", maxSocketPath))
	}
	return Addr{Socket: path}, nil
}

func adminValue() accessor {
	set := func(c *Config, values []string) []error {
		parse := func(text string) (Addr, error) { return ParseAdmin(text, c.home) }
		return single(func(c *Config) *Addr { return &c.Admin }, parse).set(c, values)
	}
	return accessor{set: set, get: func(c *Config) []string { return []string{c.Admin.String()} }}
}
