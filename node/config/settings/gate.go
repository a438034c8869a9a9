package settings

import (
	"net"
	"net/http"
)

// Gate answers every request with 503 while the node is not ready.
func (s *Service) Gate(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if err := s.Ready(); err != nil {
			w.Header().Set("Retry-After", "5")
			w.Header().Set("Cache-Control", "no-store")
			http.Error(w, err.Error(), http.StatusServiceUnavailable)
			return
		}
		next.ServeHTTP(w, r)
	})
}

// GateListener closes every new connection while the node is not ready.
func (s *Service) GateListener(l net.Listener) net.Listener { return gatedListener{l, s} }

type gatedListener struct {
	net.Listener
	service *Service
}

func (l gatedListener) Accept() (net.Conn, error) {
	for {
		conn, err := l.Listener.Accept()
		if err != nil || l.service.Ready() == nil {
			return conn, err
		}
		_ = conn.Close()
	}
}
