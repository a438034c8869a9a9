package member

import (
	"crypto/aes"
	"crypto/cipher"
	"encoding/binary"
	"encoding/hex"
	"errors"
	"io"
	"slices"

	"github.com/atoll-mesh/atoll/cascade/identity"
)

const (
	labelHeader   = 2
	labelSize     = labelHeader + 16
	cipherVersion = 1  // memberlist's: AES-GCM without padding
	encryptedType = 10 // memberlist's type of an encrypted stream message
	messageHeader = 5
	sealOverhead  = 1 + nonceSize + 16
)

var errNotEncrypted = errors.New("the message is not encrypted")

// gossipCipher encrypts gossip under one secret, in memberlist's format. Memberlist cannot do that for several secrets: it has a single label,
// which is part of the authenticated data.
type gossipCipher struct {
	secret identity.Secret
	label  []byte // with its header
	aead   cipher.AEAD
	query  queryCipher
}

func newGossipCipher(secret identity.Secret) *gossipCipher {
	block, _ := aes.NewCipher(identity.GossipKey(secret)) // fails for other lengths only
	aead, _ := cipher.NewGCMWithRandomNonce(block)        // fails for other ciphers only
	return &gossipCipher{secret, labelOf(secret, "gossip label"), aead, newQueryCipher(secret)}
}

func labelOf(secret identity.Secret, purpose string) []byte {
	return slices.Clip(hex.AppendEncode([]byte{hasLabel, labelSize - labelHeader}, secret.Derive(purpose)[:8]))
}

// seal appends the encrypted form of plain. The header is that of a stream's message, or nil for a packet.
func (c *gossipCipher) seal(dst, header, plain []byte) []byte {
	dst = append(append(slices.Grow(dst, len(header)+sealOverhead+len(plain)), header...), cipherVersion)
	return c.aead.Seal(dst, nil, plain, slices.Concat(header, c.label[labelHeader:]))
}

func (c *gossipCipher) open(header, ciphertext []byte) ([]byte, error) {
	if len(ciphertext) <= sealOverhead || ciphertext[0] != cipherVersion {
		return nil, errNotEncrypted
	}
	return c.aead.Open(nil, nil, ciphertext[1:], slices.Concat(header, c.label[labelHeader:]))
}

// encryptedStream is a stream as memberlist sees it. Memberlist writes each message with one call.
type encryptedStream struct {
	*stream
	cipher *gossipCipher
	unread []byte
}

func (s *encryptedStream) Write(b []byte) (int, error) {
	header := binary.BigEndian.AppendUint32([]byte{encryptedType}, uint32(sealOverhead+len(b)))
	if _, err := s.stream.Write(s.cipher.seal(nil, header, b)); err != nil {
		return 0, err
	}
	return len(b), nil
}

func (s *encryptedStream) Read(b []byte) (n int, err error) {
	if len(s.unread) == 0 {
		if s.unread, err = s.readMessage(); err != nil {
			return 0, err
		}
	}
	n = copy(b, s.unread)
	s.unread = s.unread[n:]
	return n, nil
}

func (s *encryptedStream) readMessage() ([]byte, error) {
	header := make([]byte, messageHeader)
	if _, err := io.ReadFull(s.stream, header); err != nil {
		return nil, err
	}
	if header[0] != encryptedType {
		return nil, errNotEncrypted
	}
	ciphertext, err := io.ReadAll(io.LimitReader(s.stream, int64(binary.BigEndian.Uint32(header[1:]))))
	if err != nil {
		return nil, err
	}
	return s.cipher.open(header, ciphertext)
}

// bind records the secret of a stream, and reports whether the keyring still holds it.
func (t *transport) bind(s *stream, secret identity.Secret) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	s.secret = secret
	return t.keyring.Has(secret)
}

// closeRemoved ends the streams whose secret has been removed.
func (t *transport) closeRemoved() {
	t.mu.Lock()
	defer t.mu.Unlock()
	for s := range t.streams {
		if !s.secret.IsZero() && !t.keyring.Has(s.secret) {
			_ = s.Conn.Close()
		}
	}
}
