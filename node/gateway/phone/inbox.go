package phone

import (
	"sync"
	"time"
)

// maxInboxBytes holds the starts of many talkspurts, which the SFU sends at once.
const maxInboxBytes = 64 << 10

// inbox collects the room's packets between two frames.
type inbox struct {
	mu sync.Mutex
	packets
}

type packets struct {
	bytes    []byte
	arrivals []arrival
}

type arrival struct {
	at  time.Time
	end int
}

func (in *inbox) put(packet []byte) {
	in.mu.Lock()
	defer in.mu.Unlock()
	if len(in.bytes)+len(packet) <= maxInboxBytes {
		in.bytes = append(in.bytes, packet...)
		in.arrivals = append(in.arrivals, arrival{time.Now(), len(in.bytes)})
	}
}

// swap moves the packets to taken, whose memory it keeps for the next ones.
func (in *inbox) swap(taken *packets) {
	in.mu.Lock()
	defer in.mu.Unlock()
	in.packets, *taken = packets{taken.bytes[:0], taken.arrivals[:0]}, in.packets
}

func (p *packets) each(f func(arrival time.Time, packet []byte)) {
	start := 0
	for _, a := range p.arrivals {
		f(a.at, p.bytes[start:a.end])
		start = a.end
	}
}
