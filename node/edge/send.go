package edge

// Pipe is a way to the client for sealed packets. A [ICESession] is one; what carries packets to a path at another node is
// another. The packet is valid during the call only; Send must not block.
type Pipe interface{ Send(sealed []byte) error }

// SetPipe makes p the way to the client; nil is the leg's own path.
func (l *Transport) SetPipe(p Pipe) {
	l.out.Lock()
	l.out.pipe = p
	l.out.Unlock()
}

// DuplicateTo has every packet of media sent over p too: a client that changes its path hears it on either. Nil ends that.
func (l *Transport) DuplicateTo(p Pipe) {
	l.out.Lock()
	l.out.also = p
	l.out.Unlock()
}

// Buffer returns an empty buffer with room for a packet of 1500 bytes and its tag, to be filled for SendRTP.
func (l *Transport) Buffer() []byte { return newBuffer() }

// SendRTP seals RTP packets in place and sends them, in order. The buffers belong to the edge from the call on, whatever the
// result; the list does not. The same SSRC and index are not sealed twice: counter.ErrUsed. An error is that of the first
// packet that is not sent; the others are.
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
	// They are numbered here and sealed when they leave.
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

// numberedAtOnce is how many packets are queued under one lock.
const numberedAtOnce = 16

// SendRTCP seals a compound RTCP packet and sends it. The caller keeps compound.
func (l *Transport) SendRTCP(compound []byte) error {
	l.out.Lock()
	defer l.out.Unlock()
	way, err := l.way()
	if err != nil {
		return err
	}
	return l.send(way, append(newBuffer(), compound...), (*sealer).sealRTCP)
}

// reaches reports whether there is a way to the client: a leg whose node died has none until the client has answered here.
func (l *Transport) reaches() bool {
	if p := l.path.Load(); p != nil && p.route.Load() != nil {
		return true
	}
	l.out.Lock()
	defer l.out.Unlock()
	return l.out.pipe != nil
}

// way returns the path to send over, nil when there is a pipe. The caller holds l.out.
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

// send seals b at once and sends it over the path, or the pipe when that is nil. The caller holds l.out.
func (l *Transport) send(way *ICESession, b []byte, seal func(*sealer, []byte) ([]byte, error)) error {
	sealed, err := seal(l.out.seal, b)
	if err != nil {
		recycle(b)
		return err
	}
	return l.push(way, sealed)
}

// push sends a sealed packet over the path, or the pipe when that is nil, and takes it over. The caller holds l.out.
func (l *Transport) push(way *ICESession, sealed []byte) error {
	if l.out.also != nil {
		_ = l.out.also.Send(sealed) // the other way has it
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
		// A record that is lost is sent again.
		_ = l.out.pipe.Send(b)
	default:
		if p := l.path.Load(); p != nil {
			p.sendRecord(b)
		}
	}
}
