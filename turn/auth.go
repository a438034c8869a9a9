package turn

import (
	"errors"
	"net"
	"net/netip"
	"strings"

	"github.com/pion/stun/v4"
	"github.com/pion/turn/v5"

	"github.com/atoll-mesh/atoll/turn/credential"
	"github.com/atoll-mesh/atoll/turn/frame"
	"github.com/atoll-mesh/atoll/turn/quota"
)

// client is a client's transport address. UDP and TCP ports of the same number are distinct.
type client struct {
	netip.AddrPort

	stream bool
}

func clientOf(a net.Addr) client {
	switch a := a.(type) {
	case *net.UDPAddr:
		return client{normalize(a.AddrPort()), false}
	case *net.TCPAddr:
		return client{normalize(a.AddrPort()), true}
	}
	return client{}
}

// normalize drops the zone, in which the socket may report the datagram's destination address.
func normalize(a netip.AddrPort) netip.AddrPort {
	return netip.AddrPortFrom(a.Addr().Unmap().WithZone(""), a.Port())
}

// allocationUsage counts the permissions and channels that pion holds for an allocation.
type allocationUsage struct {
	permissions map[netip.Addr]struct{}
	channels    int
}

// encodeUserID puts the client's address into the user ID, because some pion callbacks get only that string.
func encodeUserID(user string, from netip.AddrPort) string { return user + "|" + from.String() }

func decodeUserID(text string) (user string, from netip.AddrPort, ok bool) {
	at := strings.LastIndexByte(text, '|')
	if at < 0 {
		return "", netip.AddrPort{}, false
	}
	from, err := netip.ParseAddrPort(text[at+1:])
	return text[:at], from, err == nil
}

// authenticate returns the key for a request's MESSAGE-INTEGRITY.
func (s *Server) authenticate(r *turn.RequestAttributes) (userID string, key []byte, ok bool) {
	from := clientOf(r.SrcAddr)
	user, key, err := s.integrityKey(r)
	switch {
	case errors.Is(err, credential.ErrExpired):
		s.stats.expired.Add(1)
		return "", nil, false
	case err != nil:
		s.stats.malformed.Add(1)
		return "", nil, false
	case r.Method == stun.MethodChannelBind && s.channelCount(from) >= maxPermissions:
		s.stats.overPermissions.Add(1)
		return "", nil, false
	}
	return encodeUserID(user, from.AddrPort), key, true
}

// admit checks an authenticated Allocate request for replay and quota. It runs in the goroutine that read the request.
func (s *Server) admit(userID, _ string, from net.Addr) bool {
	user, at, ok := decodeUserID(userID)
	if !ok {
		return false
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if id, known := frame.AllocateID(s.request(from).raw); known {
		if err := s.quotas.CheckReplay(s.now(), id, at); err != nil {
			s.stats.replayed.Add(1)
			return false
		}
	}
	if err := s.quotas.Check(user, at.Addr()); err != nil {
		s.countQuotaError(err)
		return false
	}
	return true
}

func (s *Server) countQuotaError(err error) {
	if errors.Is(err, quota.ErrUser) || errors.Is(err, quota.ErrAddresses) {
		s.stats.overUser.Add(1)
	} else {
		s.stats.overAddress.Add(1)
	}
}

// permit reports whether a client may install a permission for an address (RFC 8656 9).
func (s *Server) permit(from net.Addr, peerIP net.IP) bool {
	ip, ok := netip.AddrFromSlice(peerIP)
	if !ok || !s.policy.Load().AllowsIP(ip) {
		s.stats.unpermitted.Add(1)
		return false
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if h := s.usage[clientOf(from)]; h != nil && len(h.permissions) >= maxPermissions {
		if _, had := h.permissions[ip.Unmap()]; !had {
			s.stats.overPermissions.Add(1)
			return false
		}
	}
	return true
}

func (s *Server) channelCount(of client) int {
	s.mu.Lock()
	defer s.mu.Unlock()
	if h := s.usage[of]; h != nil {
		return h.channels
	}
	return 0
}

func (s *Server) updateUsage(of net.Addr, change func(*allocationUsage)) {
	s.mu.Lock()
	defer s.mu.Unlock()
	id := clientOf(of)
	h := s.usage[id]
	if h == nil {
		h = &allocationUsage{permissions: make(map[netip.Addr]struct{})}
		s.usage[id] = h
	}
	change(h)
	if len(h.permissions) == 0 && h.channels <= 0 {
		delete(s.usage, id)
	}
}

func (s *Server) events() turn.EventHandler {
	return turn.EventHandler{
		OnAuth: func(_, _ net.Addr, _, _, _, _ string, valid bool) {
			if !valid {
				s.stats.forged.Add(1)
			}
		},
		OnAllocationCreated: func(from, _ net.Addr, _, _, _ string, _ net.Addr, _ int) {
			s.stats.created.Add(1)
			s.retainGrant(from)
			s.setAllocated(from, true)
		},
		OnAllocationDeleted: func(from, _ net.Addr, _, _, _ string) {
			s.releaseGrant(from)
			s.setAllocated(from, false)
		},
		OnPermissionCreated: func(from, _ net.Addr, _, _, _ string, _ net.Addr, peer net.IP) {
			if ip, ok := netip.AddrFromSlice(peer); ok {
				s.updateUsage(from, func(h *allocationUsage) { h.permissions[ip.Unmap()] = struct{}{} })
			}
		},
		OnPermissionDeleted: func(from, _ net.Addr, _, _, _ string, _ net.Addr, peer net.IP) {
			if ip, ok := netip.AddrFromSlice(peer); ok {
				s.updateUsage(from, func(h *allocationUsage) { delete(h.permissions, ip.Unmap()) })
			}
		},
		OnChannelCreated: func(from, _ net.Addr, _, _, _ string, _, _ net.Addr, _ uint16) {
			s.updateUsage(from, func(h *allocationUsage) { h.channels++ })
		},
		OnChannelDeleted: func(from, _ net.Addr, _, _, _ string, _, _ net.Addr, _ uint16) {
			s.updateUsage(from, func(h *allocationUsage) { h.channels-- })
		},
	}
}
