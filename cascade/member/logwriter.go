package member

import (
	"bytes"
	"log/slog"
)

// logWriter passes memberlist's log on at debug level, and rephrases the lines that operators need to see.
type logWriter struct {
	log        *slog.Logger
	problems   *problemLog
	superseded func() bool // the node's address has changed, so failures are expected
}

func (j logWriter) Write(line []byte) (int, error) {
	text := bytes.TrimSpace(line)
	if i := bytes.IndexByte(text, '['); i >= 0 {
		text = text[i:] // drops the timestamp
	}
	switch {
	case j.superseded():
	case bytes.Contains(text, []byte("over TCP but UDP probes failed")):
		_, rest, _ := bytes.Cut(text, []byte("connect to "))
		name, _, _ := bytes.Cut(rest, []byte(" "))
		if j.problems.unconfirmed.noUDP(string(name)) {
			j.problems.report(noUDP, "peer", string(name))
		}
	case bytes.Contains(text, []byte("handler queue full")):
		j.problems.report(overload)
	}
	j.log.Debug("memberlist", "line", string(text))
	return len(line), nil
}
