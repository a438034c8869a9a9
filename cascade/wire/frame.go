package wire

import (
	"errors"
	"fmt"
	"reflect"
)

// Frame is a message between two nodes. Each type has a row in frameTypes.
type Frame interface {
	room() string // see RoomOf
}

// ErrUnknown is returned for a frame type that only newer nodes know. The reader skips the frame.
var ErrUnknown = errors.New("unknown frame type")

// Append appends f in the given protocol version. If [Valid] rejects f, it returns dst unchanged.
func Append(dst []byte, f Frame, version uint16) []byte {
	out, err := encode(dst, f, min(max(version, OldestVersion), Version))
	if err != nil {
		return dst
	}
	return out
}

// Valid returns the error for which a receiver would reject f. Call it for frames that contain client input.
func Valid(f Frame) error {
	if _, err := encode(nil, f, Version); err != nil {
		return fmt.Errorf("%T: %w", f, err)
	}
	return nil
}

func encode(dst []byte, f Frame, version uint16) ([]byte, error) {
	number, ok := typeNumbers[reflect.TypeOf(f)]
	if !ok {
		return nil, ErrUnknown
	}
	c := coder{buf: dst, version: version}
	c.uvarint(&number)
	out, err := frameTypes[number].encode(c, f)
	if err != nil {
		return nil, err
	}
	if size := len(out) - len(dst); size > limitOf(f) {
		return nil, fmt.Errorf("%d bytes, the limit is %d", size, limitOf(f))
	}
	return out, nil
}

// Parse decodes one frame in the given protocol version. The result shares no memory with b.
func Parse(b []byte, version uint16) (Frame, error) {
	if version < OldestVersion || version > Version {
		return nil, fmt.Errorf("parse frame: unsupported version %d, want %d to %d", version, OldestVersion, Version)
	}
	c := coder{buf: b, reading: true, version: version}
	var number uint64
	c.uvarint(&number)
	if c.err != nil {
		return nil, fmt.Errorf("parse frame: %w", c.err)
	}
	t, ok := frameTypes[number]
	if !ok {
		return nil, fmt.Errorf("parse frame: %w %d", ErrUnknown, number)
	}
	if limit := limitOf(t.zero); len(b) > limit {
		return nil, fmt.Errorf("parse %T: %d bytes, the limit is %d", t.zero, len(b), limit)
	}
	f, err := t.decode(c)
	if err != nil {
		return nil, fmt.Errorf("parse %T: %w", f, err)
	}
	return f, nil
}

func limitOf(f Frame) int {
	if _, ok := f.(Relayed); ok {
		return MaxFrame
	}
	return MaxInner
}
