package repair

import (
	"crypto/aes"
	"crypto/cipher"
)

// encryptedGMAC takes a tenth of the time of HMAC. Packets have no unique nonce, so GMAC serves only as a universal hash: its output
// under a fixed nonce never leaves this type, and the tag is that output encrypted with a second key (the composition PRF(UHF) of Boneh
// and Shoup, A Graduate Course in Applied Cryptography, 7.3).
type encryptedGMAC struct {
	hash  cipher.AEAD
	block cipher.Block
	nonce [12]byte
	sum   [aes.BlockSize]byte
}

// newEncryptedGMAC takes two keys of AES-128.
func newEncryptedGMAC(keys *[2 * aes.BlockSize]byte) *encryptedGMAC {
	// These fail only for other sizes of keys or blocks.
	first, _ := aes.NewCipher(keys[:aes.BlockSize])
	second, _ := aes.NewCipher(keys[aes.BlockSize:])
	gcm, _ := cipher.NewGCM(first)
	return &encryptedGMAC{hash: gcm, block: second}
}

// tag returns the tag of a message, which is valid until the next call.
func (g *encryptedGMAC) tag(message []byte) []byte {
	g.block.Encrypt(g.sum[:], g.hash.Seal(g.sum[:0], g.nonce[:], nil, message))
	return g.sum[:tagSize]
}
