package edge

// Supervisor is a [Receiver] that can survive a panic in Connected, RTP, Flush, RTCP or Tick. The edge then drops what it was delivering and goes
// on with its batch. With any other Receiver the panic ends the process.
type Supervisor interface {
	// Panicked is called on the goroutine that panicked, before its stack is unwound. It must panic again when the cause lies in a call back
	// into the edge: a shard may be locked and hold the half-sent packets of all clients.
	Panicked(value any)
}

// supervise is deferred before a call of the receiver.
func (l *Transport) supervise() {
	if v := recover(); v != nil {
		l.panicked(v)
	}
}

func (l *Transport) panicked(v any) {
	s, ok := l.receiver.(Supervisor)
	if !ok {
		panic(v)
	}
	s.Panicked(v)
}

// call makes a supervised call of the receiver.
func (l *Transport) call(f func()) {
	defer l.supervise()
	f()
}
