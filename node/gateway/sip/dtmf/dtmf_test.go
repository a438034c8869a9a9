package dtmf

import (
	"encoding/binary"
	"math/rand/v2"
	"strings"
	"testing"
	"time"
)

var start = time.Unix(1000, 0)

func TestEvents(t *testing.T) {
	type packet struct {
		ms              int
		ssrc, timestamp uint32
		code            byte // 100 and above: by INFO
	}
	for name, c := range map[string]struct {
		packets []packet
		want    string
	}{
		"repeated packets":      {[]packet{{0, 1, 0, 5}, {20, 1, 0, 5}, {40, 1, 0, 5}}, "5"},
		"a repeated key":        {[]packet{{0, 1, 0, 5}, {100, 1, 800, 5}}, "55"},
		"a late packet":         {[]packet{{0, 1, 0, 1}, {100, 1, 800, 2}, {110, 1, 0, 1}, {120, 1, 800, 2}}, "12"},
		"another SSRC":          {[]packet{{0, 1, 0, 11}, {100, 2, 0, 11}}, "##"},
		"a key held for long":   {[]packet{{0, 1, 7, 10}, {1500, 1, 7, 10}, {3000, 1, 7 + 0xffff, 10}, {3020, 1, 7 + 0xffff, 10}}, "*"},
		"flash":                 {[]packet{{0, 1, 0, 16}}, ""},
		"each key in both ways": {[]packet{{0, 1, 0, 1}, {90, 0, 0, 101}, {200, 0, 0, 101}, {210, 1, 1600, 1}}, "11"},
		"INFO alone":            {[]packet{{0, 0, 0, 101}, {100, 0, 0, 101}}, "11"},
	} {
		var d Detector
		got := ""
		for _, p := range c.packets {
			now := start.Add(time.Duration(p.ms) * time.Millisecond)
			if p.code >= 100 && d.Info(now, keys[p.code-100]) {
				got += string(keys[p.code-100])
			} else if key, ok := d.Event(now, p.ssrc, p.timestamp, []byte{p.code, 0, 0, 0}); ok {
				got += string(key)
			}
		}
		if got != c.want {
			t.Errorf("%s: %q, want %q", name, got, c.want)
		}
	}
}

var bodies = map[string]byte{
	"Signal=5\r\nDuration=160\r\n": '5', "duration=1\nSIGNAL = #": '#', "Signal= 10": '*', "Signal=d": 'D', "11\r\n": '#', "*": '*',
	"": 0, "Signal=": 0, "Signal=16": 0, "Signal=-1": 0, "Signal=*#": 0, "Signal=hf": 0, "Duration=5": 0,
}

func TestParseInfo(t *testing.T) {
	for body, want := range bodies {
		if key, ok := ParseInfo([]byte(body)); key != want || ok != (want != 0) {
			t.Errorf("%q: %q, %v", body, key, ok)
		}
	}
}

func FuzzParseInfo(f *testing.F) {
	for body := range bodies {
		f.Add([]byte(body))
	}
	f.Fuzz(func(t *testing.T, body []byte) {
		if key, ok := ParseInfo(body); ok != strings.Contains(keys, string(key)) {
			t.Errorf("%q, %v", key, ok)
		}
	})
}

// FuzzEvent reads packets of a timestamp and a payload. A packet that comes again never counts again.
func FuzzEvent(f *testing.F) {
	random := rand.New(rand.NewPCG(1, 1))
	for range 50 {
		seed := make([]byte, random.IntN(400))
		for i := range seed {
			seed[i] = byte(random.IntN(18))
		}
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		var d Detector
		for ; len(data) >= 4; data = data[min(8, len(data)):] {
			timestamp, payload := binary.BigEndian.Uint32(data), data[4:min(8, len(data))]
			key, first := d.Event(start, 1, timestamp, payload)
			if _, again := d.Event(start, 1, timestamp, payload); again || first && !strings.Contains(keys, string(key)) {
				t.Fatalf("%x: %q, %v, %v", payload, key, first, again)
			}
		}
	})
}
