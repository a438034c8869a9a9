package standby

// checksum is the state of 64-bit FNV-1a. Unlike a hash.Hash it is a value, so hashing can resume from a saved state.
type checksum uint64

const (
	emptyChecksum checksum = 14695981039346656037
	fnvPrime      checksum = 1099511628211
)

func (c checksum) add(b []byte) checksum {
	for _, octet := range b {
		c = (c ^ checksum(octet)) * fnvPrime
	}
	return c
}

// sum is never 0, which means "no record" in an acknowledgement.
func (c checksum) sum() uint64 { return max(uint64(c), 1) }
