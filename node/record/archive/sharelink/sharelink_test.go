package sharelink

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
	if token := key.Sign(Grant{ID: id, Expires: expiry}); token != golden {
		t.Errorf("signed %s, want %s", token, golden)
	}
	if got, err := key.Verify(expiry.Add(-time.Nanosecond), golden); got != (Grant{ID: id, Expires: expiry.UTC()}) || err != nil {
		t.Errorf("verified %+v: %v", got, err)
	}
	if _, err := key.Verify(expiry, golden); !errors.Is(err, ErrExpired) {
		t.Errorf("at the expiry: %v", err)
	}
	if _, err := Key("another").Verify(expiry, golden); !errors.Is(err, ErrInvalid) {
		t.Errorf("with another key: %v", err)
	}
}

func TestHolderIsSigned(t *testing.T) {
	want := Grant{ID: id, Holder: "0123456789abcdef", Expires: expiry.UTC()}
	token := key.Sign(want)
	if got, err := key.Verify(time.Unix(0, 0), token); got != want || err != nil {
		t.Errorf("verified %+v: %v", got, err)
	}
	for _, other := range []string{"", "-1123456789abcdef"} {
		if _, err := key.Verify(time.Unix(0, 0), strings.Replace(token, "-"+want.Holder, other, 1)); !errors.Is(err, ErrInvalid) {
			t.Errorf("with the holder %q: %v", other, err)
		}
	}
}

func FuzzVerify(f *testing.F) {
	for _, token := range []string{
		"", id, id + "..", golden + ".", golden[:len(golden)-1], strings.Replace(golden, ".17", ".18", 1), strings.Replace(golden, ".17", ".+17", 1),
		strings.Replace(golden, "be27", "be28", 1), key.Sign(Grant{ID: "../x", Expires: expiry}), strings.Replace(golden, "860.", "860-.", 1),
	} {
		f.Add(token)
	}
	f.Fuzz(func(t *testing.T, token string) {
		if _, err := key.Verify(time.Unix(0, 0), token); token != golden && !errors.Is(err, ErrInvalid) {
			t.Errorf("%q: %v", token, err)
		}
	})
}

func TestLimitsAreSigned(t *testing.T) {
	for _, want := range []Grant{{Generation: 7}, {IsPass: true}, {Holder: "0123456789abcdef", Generation: 7, IsPass: true, HostKey: 9}} {
		want.ID, want.Expires = id, expiry.UTC()
		token := key.Sign(want)
		if got, err := key.Verify(time.Unix(0, 0), token); got != want || err != nil {
			t.Errorf("verified %+v: %v", got, err)
		}
		terms, signature := token[:strings.LastIndex(token, ".")], token[strings.LastIndex(token, "."):]
		for _, other := range []string{terms + "~0", terms + "1", terms[:strings.LastIndex(terms, "~")]} {
			if _, err := key.Verify(time.Unix(0, 0), other+signature); !errors.Is(err, ErrInvalid) {
				t.Errorf("%s: %v", other, err)
			}
		}
	}
}
