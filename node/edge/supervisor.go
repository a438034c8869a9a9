package edge

// Supervisor is a [Receiver] that can survive a panic in Connected, RTP, Flush, RTCP, Tick or Pace. The edge then
// drops what it was delivering and continues with its batch. With any other Receiver the panic ends the process.
type Supervisor interface {
	// Panicked is called on the goroutine that panicked, before its stack is unwound. It must panic again if the cause
	// lies in a call back into the edge, because a shard may be locked and hold half-sent packets of all clients.
	Panicked(value any)
}

// recoverPanic is deferred around a call to the receiver.
func (t *Transport) recoverPanic() {
	if v := recover(); v != nil {
		t.reportPanic(v)
	}
}

func (t *Transport) reportPanic(v any) {
	s, ok := t.receiver.(Supervisor)
	if !ok {
		panic(v)
	}
	s.Panicked(v)
}

// callReceiver calls f and reports a panic to the Supervisor.
func (t *Transport) callReceiver(f func()) {
	defer t.recoverPanic()
	f()
}
