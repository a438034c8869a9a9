package edge

// Pipe carries protected packets to the client. An [ICESession] is one; a tunnel to a session at another node is
// another. The packet is valid only during the call, and Send must not block.
type Pipe interface{ Send(sealed []byte) error }

// SetPipe makes the transport send through p. Nil selects its own ICE session.
func (l *Transport) SetPipe(p Pipe) {
	l.out.Lock()
	l.out.pipe = p
	l.out.Unlock()
}

// DuplicateTo also sends every media packet through p, so that a client in an ICE restart receives it on either
// session. Nil stops that.
func (l *Transport) DuplicateTo(p Pipe) {
	l.out.Lock()
	l.out.also = p
	l.out.Unlock()
}

// Buffer returns an empty buffer for SendRTP, with room for a packet of 1500 bytes and its tag.
func (l *Transport) Buffer() []byte { return newBuffer() }

// SendRTP protects RTP packets in place and sends them in order. The edge takes ownership of the buffers, whatever the
// result, but not of the slice that lists them. A packet whose SSRC and index were used before is refused with
// counter.ErrIndexUsed. The error is that of the first packet that fails; the others are still sent.
func (l *Transport) SendRTP(packets ...[]byte) error {
	l.out.Lock()
	defer l.out.Unlock()
	way, err := l.way()
	if err != nil {
		for _, b := range packets {
			recycle(b)
		}
		return err
	}
	if way == nil || l.out.also != nil || l.out.seal.gcm == nil {
		for _, b := range packets {
			if failed := l.send(way, b, (*sealer).sealRTP); err == nil {
				err = failed
			}
		}
		return err
	}
	// Reserve the indices now; the shard protects the packets when it sends them.
	var numbered [numberedAtOnce]outgoing
	n := 0
	for _, b := range packets {
		index, failed := l.out.seal.number(b)
		if failed != nil {
			recycle(b)
			if err == nil {
				err = failed
			}
			continue
		}
		numbered[n] = outgoing{b, l.out.seal.gcm, index}
		if n++; n == len(numbered) {
			l.edge.out.queue(way, numbered[:n]...)
			n = 0
		}
	}
	if n > 0 {
		l.edge.out.queue(way, numbered[:n]...)
	}
	return err
}

// queueBatchSize is how many packets are queued per acquisition of the shard's lock.
const numberedAtOnce = 16

// SendRTCP protects and sends a compound RTCP packet. The caller keeps compound.
func (l *Transport) SendRTCP(compound []byte) error {
	l.out.Lock()
	defer l.out.Unlock()
	way, err := l.way()
	if err != nil {
		return err
	}
	return l.send(way, append(newBuffer(), compound...), (*sealer).sealRTCP)
}

// hasRoute reports whether the client can be reached. A transport restored from a dead node has no route until the
// client answers here.
func (l *Transport) reaches() bool {
	if p := l.path.Load(); p != nil && p.route.Load() != nil {
		return true
	}
	l.out.Lock()
	defer l.out.Unlock()
	return l.out.pipe != nil
}

// sendSession returns the ICE session to send on, or nil if a pipe is set. The caller holds t.out.
func (l *Transport) way() (*ICESession, error) {
	switch p := l.path.Load(); {
	case l.out.err != nil:
		return nil, l.out.err
	case l.out.pipe != nil:
		return nil, nil
	case p == nil || p.route.Load() == nil:
		l.edge.stats.sendFailed.Add(1)
		return nil, ErrNoRoute
	default:
		return p, nil
	}
}

// protectAndSend protects b now and passes it to sendProtected. The caller holds t.out.
func (l *Transport) send(way *ICESession, b []byte, seal func(*sealer, []byte) ([]byte, error)) error {
	sealed, err := seal(l.out.seal, b)
	if err != nil {
		recycle(b)
		return err
	}
	return l.push(way, sealed)
}

// sendProtected sends a packet on the session, or through the pipe if that is nil, and takes ownership of it. The
// caller holds t.out.
func (l *Transport) push(way *ICESession, sealed []byte) error {
	if l.out.also != nil {
		_ = l.out.also.Send(sealed) // the primary route carries it too
	}
	if way != nil {
		l.edge.out.queue(way, outgoing{packet: sealed})
		return nil
	}
	err := l.out.pipe.Send(sealed)
	recycle(sealed)
	return err
}

// sendRecord sends a DTLS record.
func (l *Transport) sendRecord(b []byte) {
	l.out.Lock()
	defer l.out.Unlock()
	switch {
	case l.out.pipe != nil:
		// DTLS retransmits lost records.
		_ = l.out.pipe.Send(b)
	default:
		if p := l.path.Load(); p != nil {
			p.sendRecord(b)
		}
	}
}
