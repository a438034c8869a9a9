package ticket

import (
	"bytes"
	"encoding/base64"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/signaling/module"
)

const reef = "reef@conference.example.org"

var (
	noon = time.Date(2026, 8, 1, 12, 0, 0, 0, time.UTC)
	key  = NewKey([32]byte{1, 2, 3})
)

func sample(password string) Ticket {
	const node = identity.Name("abcdefghij")
	term := room.Term{Since: room.At(noon), Node: node}
	return Ticket{
		Issuer: node, Issued: noon, Seat: "aaaaaaaa-1@example.org", Nick: "bbbbbbbb", Joined: room.At(noon), Seniority: room.At(noon.Add(-time.Hour)),
		Header: room.State{Context: room.Context{term: 1}, Parts: 1, Registers: []room.Register{{Key: module.FieldPassword.Key, Value: password, Dot: room.Dot{Term: term, Seq: 1}}}},
	}
}

func TestRoundTrip(t *testing.T) {
	for flags := range 4 {
		want := sample("coral")
		want.Final, want.Provisional = flags&flagFinal != 0, flags&flagProvisional != 0
		got, err := key.Open(noon.Add(Lifetime-time.Second), reef, key.Seal(reef, want))
		if diff := cmp.Diff(want, got, cmpopts.EquateEmpty()); err != nil || diff != "" {
			t.Errorf("error %v, (-want +got):\n%s", err, diff)
		}
	}
}

func TestTicketTellsNothing(t *testing.T) {
	text := key.Seal(reef, sample("coral"))
	if sealed, _ := base64.RawURLEncoding.DecodeString(text); bytes.Contains(sealed, []byte("coral")) || bytes.Contains(sealed, []byte("example")) {
		t.Errorf("the ticket can be read: %q", sealed)
	}
	if other := key.Seal(reef, sample("a much longer password")); len(other) != len(text) {
		t.Errorf("%d and %d characters tell the length of the password", len(text), len(other))
	}
}

func TestRefusals(t *testing.T) {
	text := key.Seal(reef, sample("coral"))
	sealed, _ := base64.RawURLEncoding.DecodeString(text)
	sealed[40] ^= 1
	for name, c := range map[string]struct {
		age        time.Duration
		room, text string
		want       error
	}{
		"another room":    {0, "lagoon@conference.example.org", text, ErrInvalid},
		"another cluster": {0, reef, NewKey([32]byte{4}).Seal(reef, sample("coral")), ErrInvalid},
		"changed":         {0, reef, base64.RawURLEncoding.EncodeToString(sealed), ErrInvalid},
		"cut":             {0, reef, text[:8], ErrInvalid},
		"empty":           {0, reef, "", ErrInvalid},
		"no base64":       {0, reef, "<>", ErrInvalid},
		"too long":        {0, reef, strings.Repeat("A", maxLength+4), ErrInvalid},
		"expired":         {Lifetime, reef, text, ErrExpired},
		"from the future": {-room.Drift - time.Second, reef, text, ErrExpired},
	} {
		if _, err := key.Open(noon.Add(c.age), c.room, c.text); !errors.Is(err, c.want) {
			t.Errorf("%s: %v, want %v", name, err, c.want)
		}
	}
}
