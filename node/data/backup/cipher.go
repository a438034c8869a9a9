package backup

import (
	"bytes"
	"crypto/aes"
	"crypto/cipher"
	"crypto/hkdf"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"io"

	"github.com/atoll-mesh/atoll/cascade/identity"
)

const (
	saltSize   = 32
	nonceSize  = 12
	tagSize    = 16
	chunkSize  = 64 << 10
	sealedSize = chunkSize + tagSize
)

var errBrokenStream = errors.New("the node's response is truncated or damaged")

func newMessageCipher(secret identity.Secret) (cipher.AEAD, error) {
	block, err := aes.NewCipher(secret.Derive("backup"))
	if err != nil {
		return nil, err
	}
	return cipher.NewGCMWithRandomNonce(block)
}

// chunkCipher is the cipher of one stream.
type chunkCipher struct {
	aead   cipher.AEAD
	chunks uint64
}

func newChunkCipher(secret identity.Secret, salt []byte) (*chunkCipher, error) {
	key, err := hkdf.Key(sha256.New, secret.Derive("backup"), salt, "stream", 32)
	if err != nil {
		return nil, err
	}
	block, err := aes.NewCipher(key)
	if err != nil {
		return nil, err
	}
	aead, err := cipher.NewGCM(block)
	return &chunkCipher{aead: aead}, err
}

func (c *chunkCipher) nextNonce() []byte {
	c.chunks++
	return binary.BigEndian.AppendUint64(make([]byte, nonceSize-8, nonceSize), c.chunks)
}

// encrypter writes a stream. A last flush ends it.
type encrypter struct {
	*chunkCipher

	out   io.Writer
	chunk []byte
}

func (e *encrypter) Write(p []byte) (written int, err error) {
	for written < len(p) && err == nil {
		n := min(len(p)-written, chunkSize-len(e.chunk))
		e.chunk = append(e.chunk, p[written:written+n]...)
		written += n
		if len(e.chunk) == chunkSize {
			err = e.flush()
		}
	}
	return written, err
}

func (e *encrypter) flush() error {
	sealed := e.aead.Seal(e.chunk[:0], e.nextNonce(), e.chunk, nil)
	e.chunk = sealed[:0]
	_, err := e.out.Write(sealed)
	return err
}

// decrypter reads a stream.
type decrypter struct {
	*chunkCipher

	in     io.Reader
	sealed bytes.Buffer
	chunk  []byte // the unread part
	err    error
}

func (d *decrypter) Read(p []byte) (int, error) {
	for len(d.chunk) == 0 {
		if d.err != nil {
			return 0, d.err
		}
		d.err = d.fill()
	}
	n := copy(p, d.chunk)
	d.chunk = d.chunk[n:]
	return n, nil
}

// fill returns io.EOF with the last chunk.
func (d *decrypter) fill() error {
	d.sealed.Reset()
	if _, err := d.sealed.ReadFrom(io.LimitReader(d.in, sealedSize)); err != nil {
		return fmt.Errorf("%w: %w", errBrokenStream, err)
	}
	sealed := d.sealed.Bytes()
	chunk, err := d.aead.Open(sealed[:0], d.nextNonce(), sealed, nil)
	if err != nil {
		return errBrokenStream
	}
	d.chunk = chunk
	if len(chunk) < chunkSize {
		return io.EOF
	}
	return nil
}
