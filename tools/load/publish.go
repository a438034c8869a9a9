package load

import (
	"context"
	"fmt"
	"time"
)

// Writer accepts unencrypted RTP packets, as a participant's transport does.
type Writer interface {
	WriteRTP(packet []byte) error
}

const (
	publishStep = 10 * time.Millisecond
	// maxCatchUp bounds the backlog that is sent in one burst after a stall. The rest is skipped, because a burst
	// would cost the server less than the paced traffic that it replaces.
	maxCatchUp = 50 * time.Millisecond
)

// Publish sends p's packets in real time until ctx ends or w fails. A receive from keyframes requests a keyframe. sent
// is called with each packet's send time before it is written.
func Publish(ctx context.Context, p *Publisher, w Writer, keyframes <-chan struct{}, sent func(at time.Time)) error {
	ticker := time.NewTicker(publishStep)
	defer ticker.Stop()
	start := time.Now()
	last := start
	var frames, audio int
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-keyframes:
			p.RequestKeyframe()
			continue
		case <-ticker.C:
		}
		now := time.Now()
		if late := now.Sub(last); late > maxCatchUp {
			start = start.Add(late - maxCatchUp)
		}
		last = now
		elapsed := now.Sub(start)
		for ; frames < int(elapsed*FramesPerSecond/time.Second); frames++ {
			for _, packet := range p.Frame(now) {
				sent(now)
				if err := w.WriteRTP(packet); err != nil {
					return fmt.Errorf("publish: %w", err)
				}
			}
		}
		for ; audio < int(elapsed*OpusPerSecond/time.Second); audio++ {
			sent(now)
			if err := w.WriteRTP(p.Opus(now)); err != nil {
				return fmt.Errorf("publish: %w", err)
			}
		}
	}
}
