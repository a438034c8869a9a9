package keys

import "errors"

// Probe bypasses the cache and returns the number of signing keys on the server. A server with one PEM file per key
// cannot list them, so it only has to report a nonexistent key as missing.
func (s *Server) Probe() (int, error) {
	if !s.filePerKey {
		keys, err := s.get(s.url)
		return len(keys), err
	}
	if _, err := s.get(s.url + "/atoll-doctor.pem"); !errors.Is(err, errNoKey) {
		return 0, err
	}
	return 0, nil
}

// Count returns the number of keys in a JWK set that can verify a signature. It fails if there is none.
func Count(set []byte) (int, error) {
	keys, err := parseJWKS(set)
	return len(keys), err
}
