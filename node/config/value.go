package config

import (
	"fmt"
	"log/slog"
	"net/netip"
	"net/url"
	"strconv"
	"strings"
)

// DefaultAdmin is the default address of the admin API.
const DefaultAdmin = "127.0.0.1:9090"

// Handover selects when participants move to other nodes.
type Handover string

// The hand-over modes.
const (
	HandoverOff     Handover = "off"     // never
	HandoverDrain   Handover = "drain"   // when their node is drained
	HandoverStandby Handover = "standby" // also when their node dies: a standby holds their state
)

func parseHandover(text string) (Handover, error) {
	if isOff(text) {
		return HandoverOff, nil
	}
	switch h := Handover(strings.ToLower(text)); h {
	case HandoverDrain, HandoverStandby:
		return h, nil
	}
	return "", invalid(fmt.Sprintf("%q is not a hand-over mode", text), "off, drain or standby")
}

func level(c *Config) *slog.Level { return &c.Log }

func parseLevel(text string) (slog.Level, error) {
	switch strings.ToLower(text) {
	case "debug":
		return slog.LevelDebug, nil
	case "info":
		return slog.LevelInfo, nil
	case "warn":
		return slog.LevelWarn, nil
	case "error":
		return slog.LevelError, nil
	}
	return 0, invalid(fmt.Sprintf("%q is not a log level", text), "debug, info, warn or error")
}

func parseViewers(text string) (int, error) {
	n, err := strconv.ParseUint(text, 10, 32)
	if err != nil || n > 1_000_000 {
		return 0, invalid(fmt.Sprintf("%q is not a number of viewers", text), "0 to 1000000, such as 2000")
	}
	return int(n), nil
}

// Switch is on or off.
type Switch bool

func (s Switch) String() string {
	if s {
		return "on"
	}
	return "off"
}

func parseSwitch(text string) (Switch, error) {
	switch strings.ToLower(text) {
	case "on", "true", "yes":
		return true, nil
	}
	if !isOff(text) {
		return false, invalid(fmt.Sprintf("%q is neither on nor off", text), "on or off")
	}
	return false, nil
}

func parseShards(text string) (int, error) {
	n, err := strconv.ParseUint(text, 10, 32)
	if err != nil || n > 256 {
		return 0, invalid(fmt.Sprintf("%q is not a number of shards", text), "1 to 256, or 0 for one per usable core")
	}
	return int(n), nil
}

func parseText(text string) (string, error) { return text, nil }

func parseRegion(text string) (string, error) {
	if len(text) > 32 || strings.Contains(text, ".") || !isHostname(text+".x") {
		return "", invalid(fmt.Sprintf("%q is not a valid region", text), "up to 32 of a-z, 0-9 and hyphens, such as eu-west")
	}
	return strings.ToLower(text), nil
}

func nodeURL(c *Config) **url.URL { return &c.NodeURL }

// maxNodeURLLength is what fits into a node's gossip metadata.
const maxNodeURLLength = 90

func parseNodeURL(text string) (*url.URL, error) {
	o, ok := splitOrigin(text)
	if !ok {
		return nil, invalid(fmt.Sprintf("%q is not a valid node URL", text), "a URL without a path, such as https://node1.example.org")
	}
	if n := len(o.String()); n > maxNodeURLLength {
		return nil, invalid(fmt.Sprintf("the node URL has %d characters", n), fmt.Sprintf("at most %d, to fit into the gossip metadata", maxNodeURLLength))
	}
	return &url.URL{Scheme: o.scheme, Host: strings.TrimPrefix(o.String(), o.scheme+"://")}, nil
}

func parsePrefix(text string) (Prefix, error) {
	const want = "a range such as 10.0.0.0/8 or fd00::/8"
	p, err := netip.ParsePrefix(text)
	if err != nil {
		return Prefix{}, invalid(fmt.Sprintf("%q is not a CIDR range", text), want)
	}
	if p != p.Masked() {
		return Prefix{}, invalid(fmt.Sprintf("%q has bits set beyond its prefix length", text), p.Masked().String())
	}
	return p, nil
}

// parseProxy also accepts a single address, as a prefix of full length.
func parseProxy(text string) (Prefix, error) {
	if ip, err := netip.ParseAddr(text); err == nil && ip.Zone() == "" {
		ip = ip.Unmap()
		return netip.PrefixFrom(ip, ip.BitLen()), nil
	}
	return parsePrefix(text)
}

// parseOffice also accepts a range of IPv4-mapped addresses, as dual-stack servers log them.
func parseOffice(text string) (Prefix, error) {
	p, err := parseProxy(text)
	if p.Addr().Is4In6() {
		p = netip.PrefixFrom(p.Addr().Unmap(), p.Bits()-96)
	}
	return p, err
}

func parseEndpoint(text string) (Endpoint, error) {
	const want = "ip or ip:port, such as 192.0.2.1, 192.0.2.1:10000 or [2001:db8::1]:10000"
	e, err := netip.ParseAddrPort(text)
	if err != nil {
		ip, err := netip.ParseAddr(text)
		if err != nil {
			return Endpoint{}, invalid(fmt.Sprintf("%q is not an IP address", text), want)
		}
		e = netip.AddrPortFrom(ip, 0)
	} else if e.Port() == 0 {
		return Endpoint{}, invalid(fmt.Sprintf("the port of %q is 0", text), want)
	}
	ip := e.Addr().Unmap()
	if ip.IsUnspecified() || ip.IsMulticast() || ip.Zone() != "" {
		return Endpoint{}, invalid(fmt.Sprintf("%q is not a reachable unicast address", text), want)
	}
	return netip.AddrPortFrom(ip, e.Port()), nil
}

func parsePeer(text string) (string, error) {
	if ip, err := netip.ParseAddr(text); err == nil {
		return ip.String(), nil
	}
	if isHostname(text) {
		return text, nil
	}
	a, err := ParseAddr(text)
	if err != nil || a.Off || a.Host == "" || a.Port == 0 {
		return "", invalid(fmt.Sprintf("%q is not a valid node address", text), "host, host:port or the domain of the cluster")
	}
	return a.String(), nil
}
