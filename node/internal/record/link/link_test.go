package link

import (
	"errors"
	"strings"
	"testing"
	"time"
)

const (
	id = "20261227T004100Z-3fa94c01be27"
	// golden was signed by another implementation of the format.
	golden = id + ".1798936860._gkDdauE8Adj-OEwlAkFoQ"
)

var (
	key    = Key("0123456789abcdef0123456789abcdef")
	expiry = time.Unix(1798936860, 0)
)

func TestToken(t *testing.T) {
	if token := key.Sign(id, expiry); token != golden {
		t.Errorf("signed %s, want %s", token, golden)
	}
	if got, expires, err := key.Verify(expiry.Add(-time.Nanosecond), golden); got != id || !expires.Equal(expiry) || err != nil {
		t.Errorf("verified %q until %v: %v", got, expires, err)
	}
	if _, _, err := key.Verify(expiry, golden); !errors.Is(err, ErrExpired) {
		t.Errorf("at the expiry: %v", err)
	}
	if _, _, err := Key("another").Verify(expiry, golden); !errors.Is(err, ErrInvalid) {
		t.Errorf("with another key: %v", err)
	}
}

func FuzzVerify(f *testing.F) {
	for _, token := range []string{
		"", id, id + "..", golden + ".", golden[:len(golden)-1], strings.Replace(golden, ".17", ".18", 1), strings.Replace(golden, ".17", ".+17", 1),
		strings.Replace(golden, "be27", "be28", 1), key.Sign("../x", expiry),
	} {
		f.Add(token)
	}
	f.Fuzz(func(t *testing.T, token string) {
		if _, _, err := key.Verify(time.Unix(0, 0), token); token != golden && !errors.Is(err, ErrInvalid) {
			t.Errorf("%q: %v", token, err)
		}
	})
}
