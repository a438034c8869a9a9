package edge

import (
	"bytes"
	"log/slog"
	"strings"
	"testing"
)

// A snapshot has no DTLS state by design, and neither has a later export of a transport restored from it.
func TestOnlyABrokenDTLSStateIsLogged(t *testing.T) {
	transport, _, _ := join(t, listen(t))
	state, err := transport.Snapshot()
	if err != nil {
		t.Fatal(err)
	}
	var log bytes.Buffer
	e, err := Listen(Config{Listen: "127.0.0.1:0", Log: slog.New(slog.NewTextHandler(&log, nil))})
	if err != nil {
		t.Fatal(err)
	}
	defer e.Close()
	for range 2 {
		restored, err := e.Import(state, forwarder{})
		if err != nil {
			t.Fatal(err)
		}
		if state, err = restored.Export(); err != nil {
			t.Fatal(err)
		}
	}
	if log.Len() > 0 {
		t.Errorf("logged: %s", &log)
	}
	state.DTLS = []byte("junk")
	if _, err := e.Import(state, forwarder{}); err != nil || !strings.Contains(log.String(), "media without DTLS") {
		t.Errorf("a broken state: %v, logged: %s", err, &log)
	}
}
