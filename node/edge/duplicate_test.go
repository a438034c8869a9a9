package edge

import (
	"bytes"
	"testing"
	"time"
)

// recordingPipe is a Pipe that records what it is sent.
type recordingPipe struct{ packets [][]byte }

func (k *recordingPipe) Send(b []byte) error {
	k.packets = append(k.packets, bytes.Clone(b))
	return nil
}

// During an ICE restart the client gets identical protected packets on both routes.
func TestDuplicateToSendsIdenticalPackets(t *testing.T) {
	e := listen(t)
	tr, conn, _ := connectDirectly(t, e, forwarder{})
	other := &recordingPipe{}
	tr.DuplicateTo(other)
	send := func(seq uint16) {
		sendDown(t, tr, 1, seq)
	}
	send(1)
	send(2)
	tr.DuplicateTo(nil)
	send(3)
	conn.SetReadDeadline(time.Now().Add(testTimeout))
	b := make([]byte, 2000)
	for i := range 3 {
		n, err := conn.Read(b)
		if err != nil {
			t.Fatal(err)
		}
		if i < 2 && (len(other.packets) != 2 || !bytes.Equal(b[:n], other.packets[i])) {
			t.Errorf("packet %d differs on the second route, which got %d packets", i, len(other.packets))
		}
	}
}
