package turn

import (
	"net"

	"github.com/pion/stun/v4"
	"github.com/pion/turn/v5"
)

// request is the message that pion is serving. Only the goroutine that read it uses it.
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

// allocation identifies one. The same TCP port of a client may have a stream to each listener.
type allocation struct {
	client
	conn *net.TCPAddr // nil for UDP
}

func allocationOf(from net.Addr) allocation {
	conn, _ := from.(*net.TCPAddr)
	return allocation{clientOf(from), conn}
}

// request returns what a client is being served for. The caller holds mu.
func (s *Server) request(from net.Addr) *request {
	if _, stream := from.(*net.TCPAddr); !stream {
		return &s.packets.request
	}
	if c := s.conns[from]; c != nil {
		return &c.request
	}
	return &request{}
}

// integrityKey returns the credential's user, and the key with which pion is to verify the request. Pion takes only one.
func (s *Server) integrityKey(r *turn.RequestAttributes) (user string, key []byte, err error) {
	var candidates [][]byte
	for _, k := range s.cfg.Keys() {
		var password string
		if user, password, err = k.Check(wall(), r.Username, r.Method == stun.MethodAllocate); err != nil {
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
	current.username, current.key = r.Username, candidates[0]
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

// retainGrant counts an allocation for the credential of the request that is being served.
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
	s.granted[allocationOf(from)] = g
}

func (s *Server) releaseGrant(from net.Addr) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if g := s.granted[allocationOf(from)]; g != nil {
		delete(s.granted, allocationOf(from))
		if g.allocations--; g.allocations == 0 {
			delete(s.grants, g.username)
		}
	}
}
