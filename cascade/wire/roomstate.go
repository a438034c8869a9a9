package wire

import (
	"fmt"

	"github.com/atoll-mesh/atoll/cascade/room"
)

// vacantVersion is the first version whose room states have Vacant. Tickets may hold earlier ones.
const vacantVersion = 11

// AppendRoomState appends the parts of a room's state in the opaque form that directory servers store.
func AppendRoomState(dst []byte, parts []room.State) []byte {
	c := coder{buf: dst, version: Version}
	c.roomState(&parts)
	if c.err != nil || len(c.buf)-len(dst) > MaxRoomState {
		return dst
	}
	return c.buf
}

// ParseRoomState decodes the output of [AppendRoomState] of any protocol version.
func ParseRoomState(b []byte) ([]room.State, error) {
	if len(b) > MaxRoomState {
		return nil, fmt.Errorf("parse room state: %d bytes, the limit is %d", len(b), MaxRoomState)
	}
	var parts []room.State
	c := coder{buf: b, reading: true}
	c.roomState(&parts)
	if c.err != nil {
		return nil, fmt.Errorf("parse room state: %w", c.err)
	}
	return parts, nil
}

// roomState starts with the writer's version. Newer versions only append fields to records.
func (c *coder) roomState(parts *[]room.State) {
	version := c.version
	number(c, &version, 1, 1<<16-1)
	c.version = version
	list(c, parts, maxParts, func(c *coder, m *room.State) { c.state(m) })
}
