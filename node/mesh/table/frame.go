package table

import (
	"encoding/binary"
	"errors"
	"hash/crc32"
	"io"

	"github.com/atoll-mesh/atoll/node/mesh/table/replica"
)

// frameHeader is the length and the CRC-32 that precede a payload, in the file and between nodes.
const frameHeader = 8

var errBadFrame = errors.New("wrong length or checksum")

func appendFrame(b, payload []byte) []byte {
	b = binary.BigEndian.AppendUint32(b, uint32(len(payload)))
	return append(binary.BigEndian.AppendUint32(b, crc32.ChecksumIEEE(payload)), payload...)
}

func appendRecords(b []byte, records ...*replica.Record) []byte {
	for _, r := range records {
		b = appendFrame(b, r.Bytes())
	}
	return b
}

// readFrame returns io.EOF only between frames.
func readFrame(r io.Reader) ([]byte, error) {
	var header [frameHeader]byte
	if _, err := io.ReadFull(r, header[:]); err != nil {
		return nil, err
	}
	size := binary.BigEndian.Uint32(header[:])
	if size == 0 || size > replica.MaxEncoded {
		return nil, errBadFrame
	}
	payload := make([]byte, size)
	switch _, err := io.ReadFull(r, payload); {
	case errors.Is(err, io.EOF):
		return nil, io.ErrUnexpectedEOF
	case err != nil:
		return nil, err
	case crc32.ChecksumIEEE(payload) != binary.BigEndian.Uint32(header[4:]):
		return nil, errBadFrame
	}
	return payload, nil
}
