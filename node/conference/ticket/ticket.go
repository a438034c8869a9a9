// Package ticket encrypts and decrypts room tickets. Nodes store no meeting's state on disk, so only the tickets that
// its participants hold let a meeting survive a restart of all its nodes.
//
// # Protocol
//
// A client requests tickets in its join presence, where it also presents the last one that it received:
//
//	<x xmlns="http://jabber.org/protocol/muc"><ticket xmlns="urn:atoll:ticket">last ticket, or nothing</ticket></x>
//
// The room sends a ticket after the join, whenever the room state changes, every [Renewal], and
// when the node stops or a panic ends the room:
//
//	<message from="bare JID of the room"><ticket xmlns="urn:atoll:ticket">ticket</ticket></message>
//
// A ticket is ignored if it cannot be decrypted or has expired. In another meeting it names only the seat.
//
// # What a ticket grants
//
// In the meeting that issued it, a ticket returns the holder to its seat, the stable identity that signaling/muc keeps
// for an occupant. The ticket contains no role. The seat's rights come from the room state, so a later demotion, kick
// or ban still applies. The ticket replaces the room password for as long as the password is unchanged.
//
// A ticket restores its meeting (cascade/room) in a room that is younger than [room.RestoreWindow], provided that the
// meeting was not ended for all, that the holder has not left normally since the ticket was issued, and that
// one of these conditions holds:
//
//   - The ticket is final, which means that the issuer interrupted the meeting, and was issued within that window.
//   - The node that the holder joins started within that window, and the process that issued the ticket is gone.
//
// The holder must also be allowed to enter the room. Once a meeting has been restored, a newer ticket of the same
// meeting can correct the restored state during the window.
//
// A ticket also reopens its meeting in a room that has no other, if the holder is allowed to create and own that room and
// the meeting was not ended for all. Such a holder could set up the same state by hand. Recordings, the broadcast and the
// keys return only if the holder moderated and the checkpoint confirms that they have not changed since.
//
// # Seat tokens
//
// A ticket is for one tab and a few minutes. With each comes a seat token, as the attribute seat of the same element, which a browser
// keeps and presents in the same way. For as long as the meeting runs, it returns its holder to the seat and does nothing else: it
// restores no meeting, and replaces the password only for an owner. It is encrypted like a ticket, with the meeting's ID in the additional
// data, and holds the time of joining in 8 bytes and the seat.
//
// # Format
//
// A ticket is the unpadded base64url encoding of a version byte (1) and an AES-256-GCM message whose additional data is
// the room's bare JID. It is opaque to its holder. The plaintext holds, in order:
//
//   - the three timestamps of a [Ticket], 8 bytes each;
//   - the issuer, seat, nick and room state, each prefixed with its length in 4 bytes;
//   - one byte of flags: 1 for final, 2 for provisional;
//   - padding that hides the length of the password, and is ignored on decryption.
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
	"github.com/atoll-mesh/atoll/signaling/module/builtin"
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

// Ticket is a participant's copy of its seat and the room state.
type Ticket struct {
	Issuer identity.Name
	Issued time.Time

	Seat, Nick string
	Joined     room.Time

	Seniority room.Time // not before Joined if the holder moderates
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
	header := wire.AppendRoomState(nil, []room.State{t.Header})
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
	plain = append(plain, make([]byte, max(module.MaxPassword-len(module.FieldPassword.Get(t.Header.Read(builtin.Modules.Schema))), 0))...)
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
		t.Final = plain[0]&flagFinal != 0
		t.Provisional = plain[0]&flagProvisional != 0
	}
	states, err := wire.ParseRoomState([]byte(header))
	if err != nil {
		return Ticket{}, fmt.Errorf("verify ticket: %w", err)
	}
	if len(states) != 1 {
		return Ticket{}, ErrInvalid
	}
	t.Header = states[0]
	return t, nil
}
