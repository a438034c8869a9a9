package bench

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/atoll-mesh/atoll/tools/load"
	"github.com/atoll-mesh/atoll/tools/load/participant"
	"github.com/atoll-mesh/atoll/tools/load/udppool"
)

const (
	joinTimeout = 30 * time.Second
	// gracePeriod is how long a window's packets may still arrive after its end, while the publishers continue.
	gracePeriod      = 250 * time.Millisecond
	feedbackRate     = 100 * time.Millisecond
	joinTripSamples  = 3 // at most
	videoJoinSamples = 10
	idleTime         = 3 * time.Second
)

// room is one server with all clients of a scenario.
type room struct {
	kind          Kind
	scenario      Scenario
	server        server
	pool          *udppool.Pool
	sessions      []session
	subscribers   []*subscriber
	generator     *generator
	joins         []join
	trips         int           // round trips from a join to the first packet; 0 if unknown
	empty         int64         // resident memory at the start
	emptyOwn      int64         // the same without the program's file
	idle          time.Duration // CPU time per second of a cluster's first node before any join
	wakeReceivers bool
	countAllocs   bool                        // off in the regression check, because reading the metrics makes garbage
	two           func(context.Context) error // called once two clients have joined; may be nil
}

// join is the timing of one client's join.
type join struct {
	took  time.Duration // from the start of signalling to the first media packet
	video time.Duration // to the first video packet; valid for the first videoJoinSamples
}

// fill starts a server and joins the clients in turn, while the publishers already send.
func fill(ctx context.Context, kind Kind, s Scenario, with Programs, pool *udppool.Pool) (*room, error) {
	r, err := open(ctx, kind, s, with, pool)
	if err != nil {
		return nil, err
	}
	if err = r.fill(ctx); err != nil {
		err = fmt.Errorf("%s in %s: %w\nit said:\n%s", kind, s.Name, err, r.server.log())
		return nil, errors.Join(err, r.close())
	}
	return r, nil
}

// open starts a server.
func open(ctx context.Context, kind Kind, s Scenario, with Programs, pool *udppool.Pool) (*room, error) {
	r := &room{kind: kind, scenario: s, pool: pool, generator: new(generator)}
	var err error
	if r.server, err = start(ctx, kind, s, with); err != nil {
		return nil, err
	}
	if r.empty, r.emptyOwn, err = memory(r.server); err == nil && s.Nodes > 1 && s.Meetings == nil {
		err = r.watch(ctx)
	}
	if err != nil {
		return nil, errors.Join(err, r.server.stop())
	}
	return r, nil
}

// watch measures the idle CPU time of a cluster's first node: heartbeats, gossip and timers.
func (r *room) watch(ctx context.Context) error {
	before, err := cpu(r.server)
	if err == nil {
		err = sleep(ctx, idleTime)
	}
	if err != nil {
		return err
	}
	after, err := cpu(r.server)
	if err == nil {
		r.idle = (after[0] - before[0]) / time.Duration(idleTime/time.Second)
	}
	return err
}

func (r *room) fill(ctx context.Context) error {
	r.pool.Gather(false)
	p, err := r.scenario.plan()
	if err != nil {
		return err
	}
	if r.scenario.Meetings != nil {
		return r.fillMeetings(ctx, p)
	}
	var playing sync.WaitGroup
	playingCtx, stop := context.WithCancel(ctx)
	var failed error
	defer func() {
		stop()
		playing.Wait()
	}()
	// Senders join first. No client has media before there are two.
	var waiting []func() error
	var muted []*publisher // they start last, or a server that forwards them would be too busy for the joins
	whole := ctx
	for at := range r.scenario.people() {
		begun := time.Now()
		c, publisher, e := r.client(at, p)
		ctx, cancel := context.WithTimeout(ctx, joinTimeout)
		defer cancel()
		s, err := r.server.join(ctx, c)
		if err != nil {
			return fmt.Errorf("client %d: %w", at, err)
		}
		r.sessions = append(r.sessions, s)
		waiting = append(waiting, func() error {
			out, in, err := s.ready(ctx)
			if err != nil {
				return fmt.Errorf("client %d: %w", at, err)
			}
			if e != nil {
				e.to = in
			}
			if publisher != nil {
				publisher.to = out
				if publisher.microphone.muted {
					muted = append(muted, publisher)
				} else {
					r.generator.add(publisher)
				}
			}
			return nil
		})
		if at == 0 {
			continue
		}
		for _, f := range waiting {
			if err := f(); err != nil {
				return err
			}
		}
		waiting = nil
		if at == 1 {
			playing.Go(func() { failed = r.generator.run(playingCtx) })
		}
		if e == nil {
			continue
		}
		// Each first frame waits for a keyframe request of its own, so only a sample waits for video. The memory benchmark needs slow joins.
		timed := len(r.joins) < videoJoinSamples || r.two != nil
		if err := e.await(ctx, timed && !r.scenario.AudioOnly); err != nil {
			return errors.Join(fmt.Errorf("client %d: %w", at, err), failed)
		}
		if at == 1 && r.two != nil {
			if err := r.two(whole); err != nil {
				return err
			}
		}
		if at > 1 {
			first, video := e.firstArrivals()
			r.joins = append(r.joins, join{first.Sub(begun), video.Sub(begun)})
		}
	}
	videoCtx, cancel := context.WithTimeout(ctx, joinTimeout)
	defer cancel()
	for _, e := range r.subscribers {
		if err := e.await(videoCtx, !r.scenario.AudioOnly); err != nil {
			return err
		}
	}
	if r.scenario.sized() {
		if err := r.chooseSizes(); err != nil {
			return err
		}
	}
	for range joinTripSamples { // scheduling delays can only add trips, so the minimum counts
		trips, err := r.countJoinTrips(ctx, p)
		if err != nil {
			break // a server may refuse a further client
		}
		if trips > 0 && (r.trips == 0 || trips < r.trips) {
			r.trips = trips
		}
		if r.trips > 0 && r.trips <= maxJoinTrips {
			break
		}
	}
	for _, f := range muted {
		r.generator.add(f)
	}
	return nil
}

// chooseSizes has every client request one camera at 720p and the others at 180p: in a gallery the next client's, otherwise the first.
func (r *room) chooseSizes() error {
	for i, s := range r.sessions {
		o, ok := s.(*occupant)
		large := 0
		if r.scenario.Gallery {
			large = (i + 1) % len(r.sessions)
		}
		next, there := r.sessions[large].(*occupant)
		if !ok || !there {
			return fmt.Errorf("%s has no sizes", r.kind)
		}
		if err := o.RequestVideo(180, map[string]int{next.Endpoint(): 720}); err != nil {
			return fmt.Errorf("client %d: %w", i, err)
		}
	}
	return nil
}

// countJoinTrips joins a distant client, and divides its additional join time by addedRTT. That counts only the round trips that a
// client waits for in sequence.
func (r *room) countJoinTrips(ctx context.Context, p plan) (trips int, err error) {
	var near []time.Duration
	for _, j := range r.joins {
		near = append(near, j.took)
	}
	ctx, cancel := context.WithTimeout(ctx, joinTimeout)
	defer cancel()
	begun := time.Now()
	c, _, e := r.client(r.scenario.people(), p)
	c.network.far = true
	r.subscribers = r.subscribers[:len(r.subscribers)-1] // its packets are not measured
	s, err := r.server.join(ctx, c)
	if err != nil {
		return 0, err
	}
	defer s.leave()
	if _, _, err = s.ready(ctx); err == nil {
		err = e.await(ctx, false)
	}
	if err != nil {
		return 0, err
	}
	first, _ := e.firstArrivals()
	return int((first.Sub(begun) - quantile(near, 0.5) + addedRTT/2) / addedRTT), nil
}

// client returns a client with its publisher and its subscriber, either of which may be nil.
func (r *room) client(at int, p plan) (client, *publisher, *subscriber) {
	c := client{scenario: r.scenario, at: at, codec: p.codec, network: &network{Pool: r.pool}}
	var f *publisher
	if c.sends() {
		if c.muted() {
			p = plan{}
		}
		c.ssrcs = ssrcsOf(at, p.encodings)
		f = newPublisher(at, r.scenario.Senders, p, r.server.payload(p.codec), c.ssrcs.Audio, c.ssrcs.Video)
		f.microphone.muted, f.microphone.measured = c.muted(), r.scenario.Muted > 0
		if !c.muted() {
			f.listeners = r.scenario.listeners()
		}
		for i := range f.viewers {
			f.viewers[i] = r.scenario.viewers(at, i, p.encodings)
		}
		c.onRTCP = f.feedback
	}
	var e *subscriber
	if c.receives() {
		e = newSubscriber(r.server.feedback())
		c.onRTP = e.RTP
		r.subscribers = append(r.subscribers, e)
	}
	return c, f, e
}

func ssrcsOf(client, encodings int) participant.SSRCs {
	s := participant.SSRCs{Audio: uint32(100 * (client + 1))}
	for i := range uint32(encodings) {
		s.Video = append(s.Video, s.Audio+1+2*i)
		s.RTX = append(s.RTX, s.Audio+2+2*i)
	}
	return s
}

// await polls for the first packet, or the first of video.
func (e *subscriber) await(ctx context.Context, needVideo bool) error {
	for {
		first, video := e.firstArrivals()
		if needVideo && !video.IsZero() || !needVideo && !first.IsZero() {
			return nil
		}
		if err := sleep(ctx, time.Millisecond); err != nil {
			return fmt.Errorf("wait for the first packet: %w", err)
		}
	}
}

// measure sends for the warm-up time, and then measures a window that lasts until during returns.
func (r *room) measure(ctx context.Context, warm time.Duration, during func(context.Context) error) (Window, error) {
	r.pool.Gather(!r.wakeReceivers)
	defer r.pool.Gather(false)
	ctx, cancel := context.WithCancel(ctx)
	var traffic sync.WaitGroup
	var failed error
	traffic.Go(func() { r.sendFeedback(ctx) })
	traffic.Go(func() {
		failed = r.generator.run(ctx)
		cancel()
	})
	w, err := r.window(ctx, warm, during)
	cancel()
	traffic.Wait()
	if err := errors.Join(failed, err); err != nil {
		return w, fmt.Errorf("measure %s: %w", r.kind, err)
	}
	return w, nil
}

// measureFor measures one window of a given length, after a quarter of that to warm up.
func (r *room) measureFor(ctx context.Context, d time.Duration) (Window, error) {
	return r.measure(ctx, d/4, func(ctx context.Context) error { return sleep(ctx, d) })
}

func (r *room) window(ctx context.Context, warm time.Duration, during func(context.Context) error) (w Window, err error) {
	if err := sleep(ctx, warm); err != nil {
		return w, err
	}
	objects, counts, err := r.allocated(ctx)
	if err != nil {
		return w, err
	}
	waited := r.waited()
	from := r.generator.open()
	for _, e := range r.subscribers {
		e.Open(from)
	}
	before, err := cpu(r.server)
	if err == nil {
		err = during(ctx)
	}
	if err != nil {
		return w, err
	}
	spent, err := cpu(r.server)
	if err != nil {
		return w, err
	}
	to, expected, sent, slipped := r.generator.close()
	for _, e := range r.subscribers {
		e.Close(to)
	}
	for i := range spent {
		spent[i] -= before[i]
		w.CPU += spent[i]
	}
	w = Window{CPU: w.CPU, Each: spent, Elapsed: to.Sub(from), Sent: sent, Expected: expected, Slipped: slipped, Waited: r.waited() - waited}
	if r.scenario.silent() {
		w.Muted = r.scenario.people()
	}
	later, _, err := r.allocated(ctx)
	if err != nil {
		return w, err
	}
	if counts {
		w.Allocated = int64(later - objects)
	}
	if err := sleep(ctx, gracePeriod); err != nil {
		return w, err
	}
	var latency load.Histogram
	for _, e := range r.subscribers {
		w.Delivered += e.Count(&latency)
	}
	w.P50, w.P99 = latency.Quantile(0.5), latency.Quantile(0.99)
	return w, nil
}

// allocated returns the server's allocations, if they are to be counted.
func (r *room) allocated(ctx context.Context) (n uint64, ok bool, err error) {
	if !r.countAllocs {
		return 0, false, nil
	}
	return r.server.allocated(ctx)
}

// sendFeedback has the subscribers take turns, each with one receiver report and ten TWCC feedbacks per second.
func (r *room) sendFeedback(ctx context.Context) {
	if len(r.subscribers) == 0 || r.scenario.silent() {
		return
	}
	ticker := time.NewTicker(feedbackRate / time.Duration(len(r.subscribers)))
	defer ticker.Stop()
	for i := 0; ; i++ {
		e := r.subscribers[i%len(r.subscribers)]
		select {
		case <-ticker.C:
			e.sendTWCC()
			if i/len(r.subscribers)%10 == i%10 {
				e.report()
			}
		case <-ctx.Done():
			return
		}
	}
}

// waited returns how long the server's threads have waited in a run queue.
func (r *room) waited() (sum time.Duration) {
	for _, pid := range r.server.pids() {
		sum += queued(pid)
	}
	return sum
}

// close disconnects the clients and stops the server.
func (r *room) close() error {
	r.pool.Gather(false)
	var leaving sync.WaitGroup
	for _, s := range slices.Backward(r.sessions) {
		leaving.Go(s.leave)
	}
	leaving.Wait()
	return r.server.stop()
}

func sleep(ctx context.Context, d time.Duration) error {
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-timer.C:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}
