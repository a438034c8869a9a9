// Package ticket seals and opens room tickets. Nodes keep nothing of a room on disk, so a meeting outlives a restart of all its nodes only in
// the tickets that its participants hold.
//
// # On the wire
//
// A client asks for tickets in the presence that joins, and presents the last one that it got there:
//
//	<x xmlns="http://jabber.org/protocol/muc"><ticket xmlns="urn:atoll:ticket">last ticket, or nothing</ticket></x>
//
// The room sends a ticket after the join, whenever its header or its automatic owner changes, every [Renewal], and when the node stops or a panic
// ends the room:
//
//	<message from="bare JID of the room"><ticket xmlns="urn:atoll:ticket">ticket</ticket></message>
//
// A ticket that cannot be opened, has expired, or is for another meeting counts as none.
//
// # What a ticket gives
//
// In its own meeting a ticket returns the holder to its seat (signaling/muc). It names no role: the room's header says what the seat may do,
// so a later demotion, kick or ban holds. It stands in for the password as long as that is the same.
//
// A ticket restores its meeting (cascade/room) in a young room, unless the holder has left in order since, in two cases: the ticket is final and
// fresh, or the node that the holder comes to has just started and the process that issued the ticket is gone.
//
// It also restores its meeting in a room that nobody has entered yet, if the holder may open and own that. The holder could do the same by hand.
//
// # Format
//
// A ticket is unpadded base64url of the version (1) and an AES-256-GCM message with the bare JID of the room as additional data. Its
// holder learns nothing from it. It holds the three times of a [Ticket] (8 bytes each), then the issuer, seat, nick and header, each
// behind its length (4 bytes), and a byte of flags (1 final, 2 provisional). What follows is ignored: padding hides the length of the password.
package ticket

import (
	"crypto/aes"
	"crypto/cipher"
	"encoding/base64"
	"encoding/binary"
	"errors"
	"fmt"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/cascade/wire"
	"github.com/atoll-mesh/atoll/signaling/module"
)

// Namespace is that of the ticket element.
const Namespace = "urn:atoll:ticket"

const (
	// Lifetime is how long a ticket counts. It is no longer than a header remembers a kick.
	Lifetime = 10 * time.Minute
	// Renewal is how often a holder gets a new one when nothing changes.
	Renewal = 2 * time.Minute

	version   = 1
	maxLength = 128 << 10

	flagFinal       = 1
	flagProvisional = 2
)

// Errors of [Key.Open].
var (
	ErrInvalid = errors.New("verify ticket: not issued for this cluster and room")
	ErrExpired = errors.New("verify ticket: expired")
)

// Ticket is what a participant holds of its room.
type Ticket struct {
	Issuer identity.Name
	Issued time.Time

	Seat, Nick string
	Joined     room.Time

	Seniority room.Time // when the automatic owner joined, 0 for nobody
	Header    room.State

	Final       bool // the issuer interrupted the meeting with the holder in it
	Provisional bool // see [room.Restoration]
}

// Key seals and opens tickets. It is safe for concurrent use.
type Key struct{ aead cipher.AEAD }

// NewKey returns the key that is made of 32 secret bytes.
func NewKey(secret [32]byte) Key {
	block, _ := aes.NewCipher(secret[:])           // fails for other lengths only
	aead, _ := cipher.NewGCMWithRandomNonce(block) // fails for other ciphers only
	return Key{aead}
}

// Seal returns the ticket for a room as its holder gets it.
func (k Key) Seal(roomJID string, t Ticket) string {
	plain := binary.BigEndian.AppendUint64(nil, uint64(t.Issued.UnixMilli()))
	plain = binary.BigEndian.AppendUint64(plain, uint64(t.Joined))
	plain = binary.BigEndian.AppendUint64(plain, uint64(t.Seniority))
	header := wire.AppendHeader(nil, []room.State{t.Header})
	for _, field := range []string{string(t.Issuer), t.Seat, t.Nick, string(header)} {
		plain = append(binary.BigEndian.AppendUint32(plain, uint32(len(field))), field...)
	}
	var flags byte
	if t.Final {
		flags |= flagFinal
	}
	if t.Provisional {
		flags |= flagProvisional
	}
	plain = append(plain, flags)
	plain = append(plain, make([]byte, max(module.MaxPassword-len(module.FieldPassword.Get(t.Header.Read(module.All.Schema))), 0))...)
	return base64.RawURLEncoding.EncodeToString(k.aead.Seal([]byte{version}, nil, plain, []byte(roomJID)))
}

// Open reads what a client presents to a room.
func (k Key) Open(now time.Time, roomJID, text string) (Ticket, error) {
	if len(text) > maxLength {
		return Ticket{}, ErrInvalid
	}
	sealed, err := base64.RawURLEncoding.DecodeString(text)
	if err != nil || len(sealed) == 0 || sealed[0] != version {
		return Ticket{}, ErrInvalid
	}
	plain, err := k.aead.Open(nil, nil, sealed[1:], []byte(roomJID))
	if err != nil || len(plain) < 24 {
		return Ticket{}, ErrInvalid
	}
	t := Ticket{
		Issued:    time.UnixMilli(int64(binary.BigEndian.Uint64(plain))),
		Joined:    room.Time(binary.BigEndian.Uint64(plain[8:])),
		Seniority: room.Time(binary.BigEndian.Uint64(plain[16:])),
	}
	if age := now.Sub(t.Issued); age >= Lifetime || age < -room.Drift {
		return Ticket{}, ErrExpired
	}
	var header string
	plain = plain[24:]
	for _, field := range []*string{(*string)(&t.Issuer), &t.Seat, &t.Nick, &header} {
		if len(plain) < 4 || uint64(binary.BigEndian.Uint32(plain)) > uint64(len(plain)-4) {
			return Ticket{}, ErrInvalid
		}
		end := 4 + binary.BigEndian.Uint32(plain)
		*field, plain = string(plain[4:end]), plain[end:]
	}
	if len(plain) > 0 {
		t.Final, t.Provisional = plain[0]&flagFinal != 0, plain[0]&flagProvisional != 0
	}
	states, err := wire.ParseHeader([]byte(header))
	if err != nil {
		return Ticket{}, fmt.Errorf("verify ticket: %w", err)
	}
	if len(states) != 1 {
		return Ticket{}, ErrInvalid
	}
	t.Header = states[0]
	return t, nil
}
