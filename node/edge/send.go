package edge

// Pipe carries protected packets to the client. An [ICESession] is one; a tunnel to a session at another node is
// another. The packet is valid only during the call, and Send must not block.
type Pipe interface{ Send(protected []byte) error }

// SetPipe makes the transport send through p. Nil selects its own ICE session.
func (t *Transport) SetPipe(p Pipe) {
	t.out.Lock()
	t.out.pipe = p
	t.out.Unlock()
}

// DuplicateTo also sends every media packet through p, so that a client in an ICE restart receives it on either
// session. Nil stops that.
func (t *Transport) DuplicateTo(p Pipe) {
	t.out.Lock()
	t.out.duplicate = p
	t.out.Unlock()
}

// Buffer returns an empty buffer for SendRTP, with room for a packet of 1500 bytes and its tag.
func (t *Transport) Buffer() []byte { return newBuffer() }

// SendRTP protects RTP packets and sends them in order. The edge takes ownership of the buffers, whatever the
// result, but not of the slice that lists them. A packet whose SSRC and index were used before is refused with
// counter.ErrIndexUsed. The error is that of the first packet that fails; the others are still sent.
func (t *Transport) SendRTP(packets ...[]byte) error {
	t.out.Lock()
	defer t.out.Unlock()
	session, err := t.sendSession()
	if err != nil {
		for _, b := range packets {
			recycle(b)
		}
		return err
	}
	if session == nil || t.out.duplicate != nil || t.out.protector.rtpCipher == nil {
		for _, b := range packets {
			if failed := t.protectAndSend(session, b, (*protector).protectRTP); err == nil {
				err = failed
			}
		}
		return err
	}
	// Reserve the indices now; the shard protects the packets when it sends them.
	var batch [queueBatchSize]outgoing
	n := 0
	for _, b := range packets {
		index, failed := t.out.protector.reserveIndex(b)
		if failed != nil {
			recycle(b)
			if err == nil {
				err = failed
			}
			continue
		}
		batch[n] = outgoing{b, t.out.protector.rtpCipher, index}
		n++
		if n == len(batch) {
			t.shard.egress.queue(&t.queue, session, batch[:n]...)
			n = 0
		}
	}
	if n > 0 {
		t.shard.egress.queue(&t.queue, session, batch[:n]...)
	}
	return err
}

// queueBatchSize is how many packets are queued per acquisition of the shard's lock.
const queueBatchSize = 16

// SendRTCP protects and sends a compound RTCP packet. The caller keeps compound.
func (t *Transport) SendRTCP(compound []byte) error {
	t.out.Lock()
	defer t.out.Unlock()
	session, err := t.sendSession()
	if err != nil {
		return err
	}
	return t.protectAndSend(session, append(newBuffer(), compound...), (*protector).protectRTCP)
}

// HasRoute reports whether the client can be reached. A transport restored from a dead node has no route until the
// client answers here.
func (t *Transport) HasRoute() bool {
	if t.held.Load() {
		return false
	}
	if s := t.session.Load(); s != nil && s.route.Load() != nil {
		return true
	}
	t.out.Lock()
	defer t.out.Unlock()
	return t.out.pipe != nil
}

// sendSession returns the ICE session to send on, or nil if a pipe is set. The caller holds t.out.
func (t *Transport) sendSession() (*ICESession, error) {
	switch s := t.session.Load(); {
	case t.out.err != nil:
		return nil, t.out.err
	case t.held.Load():
		return nil, ErrNoRoute
	case t.out.pipe != nil:
		return nil, nil
	case s == nil || s.route.Load() == nil:
		t.shard.stats.sendFailed.Add(1)
		return nil, ErrNoRoute
	default:
		return s, nil
	}
}

// protectAndSend protects b now and passes it to sendProtected. The caller holds t.out.
func (t *Transport) protectAndSend(session *ICESession, b []byte, protect func(*protector, []byte) ([]byte, error)) error {
	protected, err := protect(t.out.protector, b)
	if err != nil {
		recycle(b)
		return err
	}
	return t.sendProtected(session, protected)
}

// sendProtected sends a packet on the session, or through the pipe if that is nil, and takes ownership of it. The
// caller holds t.out.
func (t *Transport) sendProtected(session *ICESession, protected []byte) error {
	if t.out.duplicate != nil {
		_ = t.out.duplicate.Send(protected) // the primary route carries it too
	}
	if session != nil {
		t.shard.egress.queue(&t.queue, session, outgoing{packet: protected})
		return nil
	}
	err := t.out.pipe.Send(protected)
	recycle(protected)
	return err
}

// sendRecord sends a DTLS record.
func (t *Transport) sendRecord(b []byte) {
	t.out.Lock()
	defer t.out.Unlock()
	switch {
	case t.out.pipe != nil:
		// DTLS retransmits lost records.
		_ = t.out.pipe.Send(b)
	default:
		if s := t.session.Load(); s != nil {
			s.sendRecord(b)
		}
	}
}
