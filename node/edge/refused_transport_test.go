package edge

import "testing"

// Invalid credentials or an invalid fingerprint, as another node may pass on, leave neither a transport nor an ICE
// session behind.
func TestRefusedTransportLeavesNothing(t *testing.T) {
	e := listen(t)
	for name, c := range map[string]struct {
		remote      Credentials
		fingerprint string
	}{
		"no credentials": {Credentials{}, e.Fingerprint()},
		"no fingerprint": {Credentials{"ufrag", "pwd"}, "sha-256 AA:B"},
	} {
		t.Run(name, func(t *testing.T) {
			p, err := e.NewICESession(Credentials{}, false)
			if err != nil {
				t.Fatal(err)
			}
			if _, err := e.NewTransportWithICE(p, c.remote, c.fingerprint, newRecorder(t)); err == nil {
				t.Fatal("the invalid parameters were accepted")
			}
			e.mu.Lock()
			defer e.mu.Unlock()
			if countTransports(e)+len(e.sessions) > 0 {
				t.Errorf("%d transports and %d ICE sessions are left", countTransports(e), len(e.sessions))
			}
		})
	}
}
