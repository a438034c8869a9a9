package wire

// paddingByte starts a padding datagram. No flow id starts with it, because 8-byte ids end at 2^36.
const paddingByte = 0xfd

var padding = [MaxDatagram]byte{paddingByte}

// Padding returns a datagram of 1 to [MaxDatagram] bytes that the receiver discards. The caller must not change it.
func Padding(size int) []byte { return padding[:size:size] }

// IsPadding reports whether a datagram is padding.
func IsPadding(datagram []byte) bool { return len(datagram) > 0 && datagram[0] == paddingByte }
