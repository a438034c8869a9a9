package transcriber

import (
	"encoding/binary"
	"sync"
	"sync/atomic"
	"time"
)

const (
	bufferSize     = 2048
	rtpHeaderBytes = 12
)

var buffers = sync.Pool{New: func() any { return new([bufferSize]byte) }}

func recycle(b []byte) {
	if cap(b) == bufferSize {
		buffers.Put((*[bufferSize]byte)(b[:bufferSize]))
	}
}

type arrival struct {
	bytes []byte
	at    time.Time
}

// egress implements sfu.Egress. It drops the packets of a speaker who is behind, and those of anybody else.
type egress struct {
	bySSRC atomic.Pointer[map[uint32]chan<- arrival]
}

func (*egress) Buffer() []byte        { return buffers.Get().(*[bufferSize]byte)[:0] }
func (*egress) Resend([]byte) error   { return nil }
func (*egress) SendRTCP([]byte) error { return nil }
func (*egress) WakeAt(time.Time)      {}

func (e *egress) Repeat(_ time.Time, b []byte, _ []time.Duration, _ *[]byte) error {
	return e.SendRTP(b)
}

func (e *egress) SendRTP(packets ...[]byte) error {
	for _, b := range packets {
		var to chan<- arrival
		if all := e.bySSRC.Load(); all != nil && len(b) >= rtpHeaderBytes {
			to = (*all)[binary.BigEndian.Uint32(b[8:])]
		}
		select {
		case to <- arrival{b, time.Now()}:
		default:
			recycle(b)
		}
	}
	return nil
}
