package turn

import (
	"net"

	"github.com/pion/stun/v4"
	"github.com/pion/turn/v5"
)

// request is the message that pion is handling. Only the goroutine that read it accesses it.
type request struct {
	raw []byte
	// username and key are those of the last request that was authenticated.
	username string
	key      []byte
}

// grant is a credential that has allocations. It stays valid when the key that issued it is removed: a client cannot change the credential of an
// allocation, and allocates with it again when it restarts ICE.
type grant struct {
	username    string
	key         []byte
	allocations int
}

// allocationID identifies an allocation. One client TCP port may have a stream to each listener.
type allocationID struct {
	client
	conn *net.TCPAddr // nil for UDP
}

func allocationIDOf(from net.Addr) allocationID {
	conn, _ := from.(*net.TCPAddr)
	return allocationID{clientOf(from), conn}
}

// request returns the client's current request. The caller holds mu.
func (s *Server) request(from net.Addr) *request {
	if _, stream := from.(*net.TCPAddr); !stream {
		return &s.udp.request
	}
	if c := s.conns[from]; c != nil {
		return &c.request
	}
	return &request{}
}

// integrityKey returns the credential's user and the key that pion should verify the request with. pion accepts only one.
func (s *Server) integrityKey(r *turn.RequestAttributes) (user string, key []byte, err error) {
	var candidates [][]byte
	for _, k := range s.cfg.Keys() {
		var password string
		if user, password, err = k.Check(wallClock(), r.Username, r.Method == stun.MethodAllocate); err != nil {
			return "", nil, err
		}
		candidates = append(candidates, turn.GenerateAuthKey(r.Username, s.cfg.Realm, password))
	}
	s.mu.Lock()
	current := s.request(r.SrcAddr)
	if g := s.grants[r.Username]; g != nil {
		candidates = append(candidates, g.key)
	}
	s.mu.Unlock()
	current.username = r.Username
	current.key = candidates[0]
	if m := new(stun.Message); len(candidates) > 1 && stun.Decode(current.raw, m) == nil {
		for _, candidate := range candidates[1:] {
			if stun.MessageIntegrity(candidate).Check(m) == nil {
				current.key = candidate
				break
			}
		}
	}
	return user, current.key, nil
}

// retainGrant counts an allocation against the credential of the current request.
func (s *Server) retainGrant(from net.Addr) {
	s.releaseGrant(from) // pion may report the end of the previous allocation late
	s.mu.Lock()
	defer s.mu.Unlock()
	r := s.request(from)
	g := s.grants[r.username]
	if g == nil {
		g = &grant{username: r.username, key: r.key}
		s.grants[r.username] = g
	}
	g.allocations++
	s.granted[allocationIDOf(from)] = g
}

func (s *Server) releaseGrant(from net.Addr) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if g := s.granted[allocationIDOf(from)]; g != nil {
		delete(s.granted, allocationIDOf(from))
		g.allocations--
		if g.allocations == 0 {
			delete(s.grants, g.username)
		}
	}
}
