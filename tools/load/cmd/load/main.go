// Command load puts participants without browsers into rooms and measures what a node spends on them.
package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/signal"
	"syscall"
	"time"

	"github.com/alecthomas/kong"

	"github.com/atoll-mesh/atoll/tools/load"
	"github.com/atoll-mesh/atoll/tools/load/bench"
	"github.com/atoll-mesh/atoll/tools/load/plain"
)

type commands struct {
	Bench  benchCommand  `cmd:"" help:"Compare a node with its last release and with other servers."`
	Join   joinCommand   `cmd:"" help:"Fill a room of a running node."`
	Storm  stormCommand  `cmd:"" help:"Let many clients join a node during a meeting."`
	Rush   rushCommand   `cmd:"" hidden:""`
	Soak   soakCommand   `cmd:"" help:"Let participants join and leave a node for an hour, and check it for leaks."`
	Record recordCommand `cmd:"" help:"Record the times and sizes of Chromium's video packets; needs root."`
	Plain  plainCommand  `cmd:"" help:"Run the plain pion server; its first line of output is its URL."`
}

type benchCommand struct {
	Node          string        `help:"Binary of the node." default:"bin/atoll" type:"existingfile"`
	Release       string        `help:"Binary of the last release, for the regression check." placeholder:"PATH"`
	Pairs         int           `help:"Valid pairs of windows per scenario for the regression check." default:"10"`
	Quick         bool          `help:"Run two scenarios, without Janus."`
	Only          []string      `help:"Scenarios to run, such as headline, 1-to-50 or memory-muted; by default all but viewers-1000." placeholder:"NAME"`
	Servers       []string      `help:"Servers to compare: atoll, pion, janus (the default), pion-interceptors, or the path of another Atoll binary." placeholder:"NAME"`
	Windows       int           `help:"Valid windows per server and scenario." default:"5"`
	Window        time.Duration `help:"Length of such a window." default:"2s"`
	Settle        time.Duration `help:"Wait in 500-muted, until the replaced ICE sessions have ended." default:"35s"`
	Verbose       bool          `help:"Print every window." short:"v"`
	Nice          int           `help:"Priority of the generator and the servers, if permitted." default:"-10"`
	WakeReceivers bool          `help:"Wake receivers on every arrival instead of polling every 4 ms. On loopback the server pays for that."`
	Offload       bool          `help:"Segment datagrams at no cost to the server, as a network card does."`
	Profiles      string        `help:"Folder for profiles: of the heap in memory scenarios, else of the CPU." type:"existingdir" placeholder:"FOLDER"`
	JSON          string        `help:"Write the report to a file." placeholder:"FILE" name:"json"`
	SVG           string        `help:"Draw the report into a file." placeholder:"FILE" name:"svg"`
}

// Run measures and judges.
func (c *benchCommand) Run(ctx context.Context) error {
	if min(c.Windows, c.Pairs) < 3 || c.Window < 100*time.Millisecond {
		return errors.New("at least three windows of 100 ms and three pairs are needed")
	}
	back, err := bench.SetSessionPriority(c.Nice)
	defer back()
	if err = errors.Join(err, bench.SetPriority(c.Nice)); err != nil {
		fmt.Fprintf(os.Stderr, "load: %v: more windows will be discarded on a busy machine\n", err)
	}
	self, err := os.Executable()
	if err != nil {
		return fmt.Errorf("find the control server: %w", err)
	}
	b := bench.Bench{
		Programs: bench.Programs{Node: c.Node, Control: []string{self, "plain"}},
		Windows:  c.Windows, Window: c.Window, Out: os.Stdout, Verbose: c.Verbose, WakeReceivers: c.WakeReceivers, Offload: c.Offload,
		Release: bench.Kind(c.Release), Pairs: c.Pairs, Profiles: c.Profiles, Settle: c.Settle,
	}
	if b.Scenarios, b.ClientTypes, err = bench.Choose(c.Quick, c.Only); err != nil {
		return err
	}
	if b.Servers, err = bench.Kinds(c.Quick, c.Servers); err != nil {
		return err
	}
	report, err := b.Run(ctx)
	err = errors.Join(err, c.keep(report))
	if missed := report.Err(); missed != nil {
		err = errors.Join(err, fmt.Errorf("not all limits hold:\n%w", missed))
	}
	return err
}

// keep writes the files that were asked for.
func (c *benchCommand) keep(report bench.Report) error {
	var errs []error
	if c.JSON != "" {
		raw, err := json.MarshalIndent(report, "", "  ")
		if err == nil {
			err = os.WriteFile(c.JSON, append(raw, '\n'), 0o644)
		}
		errs = append(errs, err)
	}
	if c.SVG != "" {
		var chart bytes.Buffer
		err := report.Chart(&chart)
		if err == nil {
			err = os.WriteFile(c.SVG, chart.Bytes(), 0o644)
		}
		errs = append(errs, err)
	}
	return errors.Join(errs...)
}

type joinCommand struct {
	URL          string `help:"XMPP WebSocket of the node, as ws://localhost:8080/xmpp-websocket." required:"" name:"url"`
	Domain       string `help:"XMPP domain of the node." default:"localhost"`
	Room         string `help:"Name of the room." required:""`
	Participants int    `help:"How many join." default:"5"`
	Senders      int    `help:"How many of them send; the others watch." default:"1"`
	Seconds      int    `help:"How long they stay." default:"60"`
}

// Run fills the room and empties it again.
func (c *joinCommand) Run(ctx context.Context) error {
	return load.Fill(ctx, load.Crowd{
		URL: c.URL, Domain: c.Domain, Room: c.Room, Participants: c.Participants, Senders: c.Senders, Stay: time.Duration(c.Seconds) * time.Second, Out: os.Stdout,
	})
}

type soakCommand struct {
	Node    string        `help:"Binary of the node." default:"bin/atoll" type:"existingfile"`
	People  int           `help:"How many are in the room." default:"100"`
	Senders int           `help:"How many of them send." default:"10"`
	Every   time.Duration `help:"How often one participant is replaced." default:"6s"`
	Warm    time.Duration `help:"Warm-up time." default:"10m"`
	Stay    time.Duration `help:"Measured time." default:"50m"`
	Sample  time.Duration `help:"Sampling interval." default:"10s"`
	Limit   float64       `help:"Fail when resident memory or goroutines change by more than this part; 0 for no limit." default:"0.05"`
}

// Run soaks and judges.
func (c *soakCommand) Run(ctx context.Context) error {
	node, err := load.StartNode(ctx, c.Node)
	if err != nil {
		return err
	}
	soaked, err := load.Soak{
		Node: node, People: c.People, Senders: c.Senders, Every: c.Every, Warm: c.Warm, Stay: c.Stay, Sample: c.Sample, Out: os.Stdout,
	}.Run(ctx)
	if err = errors.Join(err, node.Stop()); err != nil {
		return err
	}
	rss, goroutines := soaked.Growth()
	fmt.Printf("%d joined, %d failed; resident memory x%.3f, goroutines x%.3f\n", soaked.Joined, len(soaked.Failed), rss, goroutines)
	for _, f := range soaked.Failed {
		err = errors.Join(err, errors.New(f))
	}
	if c.Limit > 0 && max(rss, goroutines, 2-rss, 2-goroutines) > 1+c.Limit {
		err = errors.Join(err, fmt.Errorf("changed by more than %.0f %%", 100*c.Limit))
	}
	return err
}

const preferred = -10 // priority of what is measured, where that is allowed

type stormCommand struct {
	Node   string        `help:"Binary of the node." default:"bin/atoll" type:"existingfile"`
	People int           `help:"How many join." default:"200"`
	Within time.Duration `help:"Time over which the joins start." default:"2s"`
	Rounds int           `help:"Number of storms; the median counts." default:"5"`
}

// Run measures.
func (c *stormCommand) Run(ctx context.Context) error {
	self, err := os.Executable()
	if err != nil {
		return fmt.Errorf("find the command: %w", err)
	}
	back, err := bench.SetSessionPriority(preferred)
	defer back()
	if err = errors.Join(err, bench.SetPriority(preferred)); err != nil {
		fmt.Fprintf(os.Stderr, "load: %v\n", err)
	}
	w, err := bench.Storm{
		Programs: bench.Programs{Node: c.Node}, Rush: []string{self, "rush"}, People: c.People, Within: c.Within, Calm: 5 * time.Second, Rounds: c.Rounds, Out: os.Stdout,
	}.Run(ctx)
	if err != nil {
		return err
	}
	return w.Verdict().Err()
}

type rushCommand struct {
	Args []string `arg:"" help:"URL, domain, people, within."`
}

// Run joins and prints the times.
func (c *rushCommand) Run(ctx context.Context) error { return bench.RunRush(ctx, c.Args, os.Stdout) }

type plainCommand struct {
	Addr         string `help:"Where to listen for signalling." default:"127.0.0.1:0"`
	Interceptors bool   `help:"With the interceptors that pion has by default."`
}

// Run serves.
func (c *plainCommand) Run(ctx context.Context) error {
	return plain.Serve(ctx, c.Addr, c.Interceptors, os.Stdout)
}

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	var c commands
	k := kong.Parse(&c, kong.Name("load"), kong.Description("Participants without browsers, and the benchmark."), kong.UsageOnError())
	k.BindTo(ctx, (*context.Context)(nil))
	if err := k.Run(); err != nil {
		fmt.Fprintf(os.Stderr, "load: %v\n", err)
		stop()
		os.Exit(1)
	}
}
