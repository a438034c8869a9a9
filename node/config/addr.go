package config

import (
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strconv"
	"strings"
)

// Addr is a listen address: a host and a port, a Unix socket, or off. The zero value is ":0", a port chosen by the
// system on all addresses.
type Addr struct {
	Host   string // IP address or name; "": all addresses
	Port   uint16
	Off    bool   // no listener
	Socket string // path of a Unix socket, in place of host and port
}

// Off disables a listener.
var Off = Addr{Off: true}

const wantAddr = "host:port, :port or off"

// isOff also accepts YAML's other spellings of off.
func isOff(text string) bool {
	switch strings.ToLower(text) {
	case "off", "false", "no":
		return true
	}
	return false
}

// ParseAddr parses "host:port", ":port", "[v6]:port" or "off".
func ParseAddr(text string) (Addr, error) {
	if isOff(text) {
		return Off, nil
	}
	host, digits, err := net.SplitHostPort(text)
	if err != nil {
		return Addr{}, invalid(fmt.Sprintf("%q is not a valid address", text), wantAddr)
	}
	port, err := strconv.ParseUint(digits, 10, 16)
	if err != nil {
		return Addr{}, invalid(fmt.Sprintf("the port of %q is not a number from 0 to 65535", text), wantAddr)
	}
	if host != "" {
		if _, err := netip.ParseAddr(host); err != nil && !isHostname(host) {
			return Addr{}, invalid(fmt.Sprintf("the host of %q is neither an IP address nor a name", text), wantAddr)
		}
	}
	return Addr{Host: host, Port: uint16(port)}, nil
}

// addrList returns the accessor of a setting with several listen addresses, or off.
func addrList(field func(*Config) *[]Addr) accessor {
	all := list(field, ParseAddr)
	set := func(c *Config, values []string) []error {
		if errs := all.set(c, values); errs != nil {
			return errs
		}
		list := field(c)
		switch {
		case !slices.Contains(*list, Off):
		case len(*list) > 1:
			return []error{invalid("off is combined with addresses", "one of them")}
		default:
			*list = nil
		}
		return nil
	}
	get := func(c *Config) []string {
		if len(*field(c)) == 0 {
			return []string{Off.String()}
		}
		return all.get(c)
	}
	return accessor{set: set, get: get}
}

// String returns the text form.
func (a Addr) String() string {
	if a.Off {
		return "off"
	}
	if a.Socket != "" {
		return socketPrefix + a.Socket
	}
	return net.JoinHostPort(a.Host, strconv.Itoa(int(a.Port)))
}

// MarshalText returns the text form.
func (a Addr) MarshalText() ([]byte, error) { return []byte(a.String()), nil }

// isWildcard reports whether the listener binds all addresses of the machine.
func (a Addr) isWildcard() bool {
	ip, err := netip.ParseAddr(a.Host)
	return a.Host == "" || err == nil && ip.IsUnspecified()
}

// Exposed reports whether other machines may be able to reach the listener.
func (a Addr) Exposed() bool { return !a.Off && a.Socket == "" && !a.isLoopback() }

// isLoopback reports whether the host is a loopback name or address.
func (a Addr) isLoopback() bool {
	ip, err := netip.ParseAddr(a.Host)
	return a.Host == localhost || err == nil && ip.IsLoopback()
}

// conflictsWith reports whether two listeners of one protocol would bind the same port.
func (a Addr) conflictsWith(b Addr) bool {
	if a.Off || b.Off || a.Port == 0 || a.Port != b.Port {
		return false
	}
	return a.isWildcard() || b.isWildcard() || strings.EqualFold(a.Host, b.Host)
}
