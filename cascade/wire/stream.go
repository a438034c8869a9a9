package wire

import (
	"encoding/binary"
	"fmt"
)

// lengthSize is the size of the big-endian length that precedes each frame on a stream.
const lengthSize = 4

// AppendFramed appends f with its length prefix. If [Valid] rejects f, it returns dst unchanged.
func AppendFramed(dst []byte, f Frame, version uint16) []byte {
	out := Append(append(dst, 0, 0, 0, 0), f, version)
	n := len(out) - len(dst) - lengthSize
	if n == 0 {
		return dst
	}
	binary.BigEndian.PutUint32(out[len(dst):], uint32(n))
	return out
}

// Split returns the first frame in buf, which it aliases. While that frame is incomplete, frame is nil and rest is buf. An error is fatal
// to the stream.
func Split(buf []byte) (frame, rest []byte, err error) {
	if len(buf) < lengthSize {
		return nil, buf, nil
	}
	n := binary.BigEndian.Uint32(buf)
	if n == 0 || n > MaxFrame {
		return nil, buf, fmt.Errorf("frame of %d bytes, want 1 to %d", n, MaxFrame)
	}
	if uint32(len(buf)-lengthSize) < n {
		return nil, buf, nil
	}
	end := lengthSize + int(n)
	return buf[lengthSize:end:end], buf[end:], nil
}
