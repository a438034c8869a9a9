package bench

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"
)

// Meeting is one of a scenario's rooms. Everybody receives everybody else.
type Meeting struct {
	Size     int `json:"size"`
	Cameras  int `json:"cameras"`  // the first so many send video
	Speakers int `json:"speakers"` // the first so many speak, and the others send a muted microphone
}

func (m Meeting) times(n int) []Meeting { return slices.Repeat([]Meeting{m}, n) }

func meetingScenarios() []Scenario {
	officeDay := slices.Concat(
		Meeting{Size: 2, Cameras: 2, Speakers: 2}.times(6),
		Meeting{Size: 4, Cameras: 4, Speakers: 1}.times(3),
		[]Meeting{{Size: 8, Cameras: 3, Speakers: 2}, {Size: 20, Cameras: 1, Speakers: 1}},
	)
	return slices.Concat(
		wholeAndSplit("20-calls", Meeting{Size: 2, Cameras: 2, Speakers: 2}.times(20)),
		wholeAndSplit("10-meetings", Meeting{Size: 4, Cameras: 4, Speakers: 4}.times(10)),
		wholeAndSplit("office-day", officeDay),
		[]Scenario{{Name: "500-muted", Meetings: Meeting{Size: 10}.times(50), Encodings: 1, Trace: VP8, Nodes: 2}},
	)
}

func wholeAndSplit(name string, meetings []Meeting) []Scenario {
	return []Scenario{
		{Name: name, Meetings: meetings, Encodings: 1, Trace: VP8, Nodes: 1},
		{Name: name + "-split", Meetings: meetings, Encodings: 1, Trace: VP8, Nodes: 2, Split: true},
	}
}

// silent reports whether a scenario has meetings, and nothing to deliver in them.
func (s Scenario) silent() bool {
	sends := func(m Meeting) bool { return m.Cameras+m.Speakers > 0 }
	return s.Meetings != nil && !slices.ContainsFunc(s.Meetings, sends)
}

// publishers returns one for each person, by meeting. Their frames, keyframes and DTX packets are spread evenly.
func (s Scenario) publishers(p plan) [][]*publisher {
	all := make([][]*publisher, len(s.Meetings))
	person := 0
	for i, m := range s.Meetings {
		for k := range m.Size {
			ssrcs := ssrcsOf(person, p.encodings)
			f := newPublisher(0, 1, p, p.codec, ssrcs.Audio, ssrcs.Video)
			f.spread(person, s.people())
			f.viewers[p.encodings-1] = m.Size - 1
			if k >= m.Cameras {
				f.plan = plan{}
			}
			if k < m.Speakers {
				f.listeners = m.Size - 1
			}
			f.microphone.muted = k >= m.Speakers
			f.microphone.measured = m.Speakers < m.Size
			f.microphone.frames = person
			all[i] = append(all[i], f)
			person++
		}
	}
	return all
}

// fillMeetings joins everybody. In a cluster it returns once all have a warm path.
func (r *room) fillMeetings(ctx context.Context, p plan) error {
	const atOnce = 5 // meetings; a join at Janus mostly waits
	r.sessions = make([]session, r.scenario.people())
	r.subscribers = make([]*subscriber, r.scenario.people())
	errs := make([]error, len(r.scenario.Meetings))
	slots := make(chan struct{}, atOnce)
	var joining sync.WaitGroup
	next := 0
	for i, publishers := range r.scenario.publishers(p) {
		first := next
		next += len(publishers)
		slots <- struct{}{}
		joining.Go(func() {
			errs[i] = r.fillMeeting(ctx, p, first, publishers)
			<-slots
		})
	}
	joining.Wait()
	err := errors.Join(errs...)
	if err != nil {
		r.sessions = slices.DeleteFunc(r.sessions, func(s session) bool { return s == nil })
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, joinTimeout)
	defer cancel()
	for {
		err := r.checkPaths()
		if err == nil || sleep(ctx, 100*time.Millisecond) != nil {
			return err
		}
	}
}

func (r *room) fillMeeting(ctx context.Context, p plan, first int, publishers []*publisher) error {
	ctx, cancel := context.WithTimeout(ctx, 2*joinTimeout)
	defer cancel()
	meeting := Scenario{Senders: len(publishers), Split: r.scenario.Split}
	for _, f := range publishers {
		if f.microphone.muted && len(f.plan.packets) == 0 {
			meeting.Muted++
		}
	}
	for k, f := range publishers {
		e := newSubscriber(r.server.feedback())
		s, err := r.server.join(ctx, client{
			scenario: meeting, first: first, at: k, network: &network{Pool: r.pool},
			ssrcs: ssrcsOf(first+k, p.encodings), codec: p.codec, onRTP: e.RTP, onRTCP: f.feedback,
		})
		if err != nil {
			return fmt.Errorf("client %d: %w", first+k, err)
		}
		r.sessions[first+k] = s
		r.subscribers[first+k] = e
	}
	for k, f := range publishers {
		out, in, err := r.sessions[first+k].ready(ctx)
		if err != nil {
			return fmt.Errorf("client %d: %w", first+k, err)
		}
		r.subscribers[first+k].to = in
		f.to = out
		o, atNode := r.sessions[first+k].(*occupant)
		f.microphone.dtx = !atNode || o.DTX()
		r.generator.add(f)
	}
	return nil
}

// checkPaths fails if a cluster does less than the scenario says: a client has moved, or has no warm path.
func (r *room) checkPaths() error {
	if r.scenario.Nodes == 1 {
		return nil
	}
	for i, s := range r.sessions {
		o := s.(*occupant)
		switch {
		case o.Err() != nil:
			return fmt.Errorf("client %d: %w", i, o.Err())
		case !o.atHome():
			return fmt.Errorf("client %d has left its node", i)
		case !o.Armed() || r.scenario.silent() && !o.StandsBy():
			return fmt.Errorf("client %d has no warm path", i)
		}
	}
	return nil
}

// sendPings has a node's clients take turns, each at the page's interval.
func (r *room) sendPings(ctx context.Context) {
	const interval = 10 * time.Second
	ticker := time.NewTicker(interval / time.Duration(len(r.sessions)))
	defer ticker.Stop()
	for i := 0; ; i++ {
		select {
		case <-ticker.C:
			r.sessions[i%len(r.sessions)].(*occupant).Stream().Ping()
		case <-ctx.Done():
			return
		}
	}
}
