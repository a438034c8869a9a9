package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"
	"os/signal"
	"path"
	"strconv"
	"strings"
	"syscall"
	"text/tabwriter"
	"time"

	"github.com/atoll-mesh/atoll/node/admin"
	"github.com/atoll-mesh/atoll/node/config"
)

// recordingsTimeout leaves the node time to ask its peers and the store.
const recordingsTimeout = 2 * time.Minute

type recordingsCommand struct {
	List   recordingsList   `cmd:"" help:"List the recordings of the cluster."`
	Get    recordingsGet    `cmd:"" help:"Download a recording."`
	Link   recordingsLink   `cmd:"" help:"Print a new link to a recording's player page."`
	Delete recordingsDelete `cmd:"" help:"Delete a recording at every node."`
}

// recordingsFlags are common to the subcommands.
type recordingsFlags struct{ jsonFlags }

// request sends a request below /api/v1/recordings.
func (f recordingsFlags) request(ctx context.Context, s streams, method, rest string) (*http.Response, error) {
	client, err := f.client(s)
	if err != nil {
		return nil, err
	}
	return client.do(ctx, recordingsTimeout, method, "/api/v1/recordings"+rest, nil)
}

// call decodes the response to such a request into result.
func (f recordingsFlags) call(s streams, method, rest string, result any) error {
	client, err := f.client(s)
	if err != nil {
		return err
	}
	return client.call(recordingsTimeout, method, "/api/v1/recordings"+rest, nil, result)
}

type recordingsList struct {
	Flags recordingsFlags `embed:""`
	Room  *string         `help:"Only this room: a name, tenant/name, its title or a JID."`
}

// Run prints the recordings, and warns if there may be more.
func (c recordingsList) Run(s streams) error {
	var list admin.Recordings
	query := ""
	if c.Room != nil {
		query = "?room=" + url.QueryEscape(*c.Room)
	}
	if err := c.Flags.call(s, http.MethodGet, query, &list); err != nil {
		return err
	}
	if len(list.Unreachable) > 0 {
		_, _ = fmt.Fprintln(s.err, "atoll: warning: the list may be incomplete; no answer from "+printable(strings.Join(list.Unreachable, ", ")))
	}
	if list.Withheld > 0 {
		_, _ = fmt.Fprintf(s.err, "atoll: warning: %s of rooms in other regions not shown; ask a node there\n", count(list.Withheld, "recording"))
	}
	if list.Unreadable > 0 {
		_, _ = fmt.Fprintf(s.err, "atoll: warning: %s with unreadable files may not be shown; see atoll doctor\n", count(list.Unreadable, "recording"))
	}
	var text strings.Builder
	table := tabwriter.NewWriter(&text, 0, 0, 2, ' ', 0)
	_, _ = fmt.Fprintln(table, "ID\tROOM\tSTATE\tSTARTED (UTC)\tLENGTH\tSIZE")
	for _, r := range list.Recordings {
		if r.Foreign != "" {
			r.State = "foreign"
		}
		seconds := int(r.Seconds + 0.5)
		_, _ = fmt.Fprintf(table, "%s\t%s\t%s\t%s\t%d:%02d:%02d\t%.1f MB\n", printable(r.ID), printable(withTitle(r.Room, r.Title)), printable(r.State),
			r.Started.UTC().Format("2006-01-02 15:04"), seconds/3600, seconds/60%60, seconds%60, float64(r.Bytes)/1e6)
		if len(r.Copies) > 0 {
			_, _ = fmt.Fprintf(s.err, "atoll: note: %s has copies that heard different things; get each with%s\n", printable(r.ID), copyFlags(r.Copies))
		}
	}
	_ = table.Flush() // into memory
	return c.Flags.print(s.out, list, text.String())
}

func copyFlags(copies []admin.RecordingCopy) string {
	flags := make([]string, len(copies))
	for i, c := range copies {
		flags[i] = " --copy " + printable(c.Tag)
	}
	return strings.Join(flags, " or")
}

// recordingID is the argument of the commands for one recording.
type recordingID string

// Validate implements kong's check of an argument.
func (id recordingID) Validate() error { return admin.CheckRecordingID(string(id)) }

type recordingsLink struct {
	Flags recordingsFlags `embed:""`
	ID    recordingID     `arg:"" help:"ID of the recording."`

	Lifetime *string `placeholder:"PERIOD" help:"How long the link is valid, such as 2h or 30d."`
}

// Run prints a link.
func (c recordingsLink) Run(s streams) error {
	target := "/" + string(c.ID) + "/link"
	if c.Lifetime != nil {
		period, err := config.ParsePeriod(*c.Lifetime)
		if err != nil {
			return fmt.Errorf("--lifetime: %w", err)
		}
		target += fmt.Sprintf("?lifetime_seconds=%d", time.Duration(period)/time.Second)
	}
	var link admin.RecordingLink
	if err := c.Flags.call(s, http.MethodPost, target, &link); err != nil {
		return err
	}
	return c.Flags.print(s.out, link, printable(link.URL)+"\n")
}

type recordingsDelete struct {
	Flags recordingsFlags `embed:""`
	ID    recordingID     `arg:"" help:"ID of the recording."`
}

// Run deletes a recording.
func (c recordingsDelete) Run(s streams) error {
	var deletion admin.RecordingDeletion
	if err := c.Flags.call(s, http.MethodDelete, "/"+string(c.ID), &deletion); err != nil {
		return err
	}
	if err := c.Flags.print(s.out, deletion, "deleted "+string(c.ID)+"\n"); err != nil || len(deletion.Unreachable) == 0 {
		return err
	}
	return fmt.Errorf("no answer from %s, which may keep a copy until it is back", printable(strings.Join(deletion.Unreachable, ", ")))
}

type recordingsGet struct {
	Flags  recordingsFlags `embed:""`
	ID     recordingID     `arg:"" help:"ID of the recording."`
	File   string          `default:"video.webm" enum:"video.webm,video.mp4,speakers.vtt,captions.vtt,timeline.jsonl" help:"Which file: ${enum}."`
	Layout string          `default:"speaker" enum:"speaker,grid" help:"What video.mp4 shows: the speaker and slides, or a grid of the cameras: ${enum}."`
	Copy   *string         `placeholder:"TAG" help:"Which of several copies, as the list names them."`
	Output string          `short:"o" placeholder:"FILE" help:"File to create, or - for standard output. The default is the ID with the file's extension."`
}

// Validate implements kong's check of a command.
func (c recordingsGet) Validate() error {
	if c.isGrid() && c.File != "video.mp4" {
		return errors.New("--layout grid needs --file video.mp4")
	}
	return nil
}

func (c recordingsGet) isGrid() bool { return c.Layout == "grid" }

// Run downloads one file of a recording. It replaces no file, and leaves none behind that is incomplete.
func (c recordingsGet) Run(s streams) error {
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGINT, syscall.SIGTERM)
	defer stop()
	if c.Output == "-" {
		_, err := c.download(ctx, s, s.out)
		return err
	}
	name := string(c.ID)
	if c.Copy != nil {
		name += "-" + url.QueryEscape(*c.Copy)
	}
	if c.isGrid() {
		name += "-grid"
	}
	name = cmp.Or(c.Output, name+path.Ext(c.File))
	file, err := os.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}
	size, err := c.download(ctx, s, file)
	if err = errors.Join(err, file.Sync(), file.Close()); err != nil {
		_ = os.Remove(name)
		return err
	}
	return c.Flags.print(s.out, map[string]any{"id": c.ID, "file": name, "bytes": size}, name+"\n")
}

func (c recordingsGet) query() url.Values {
	query := url.Values{}
	if c.Copy != nil {
		query.Set("copy", *c.Copy)
	}
	if c.isGrid() {
		query.Set("layout", c.Layout)
	}
	return query
}

// download waits for as long as the node converts the file.
func (c recordingsGet) download(ctx context.Context, s streams, to io.Writer) (int64, error) {
	target := url.URL{Path: "/" + string(c.ID) + "/" + c.File, RawQuery: c.query().Encode()}
	for first := true; ; first = false {
		response, err := c.Flags.request(ctx, s, http.MethodGet, target.String())
		if err != nil {
			return 0, err
		}
		if response.StatusCode == http.StatusOK {
			size, err := io.Copy(to, response.Body)
			if err = errors.Join(err, response.Body.Close()); err != nil {
				return 0, fmt.Errorf("download %s: %w", c.File, err)
			}
			return size, nil
		}
		_ = response.Body.Close()
		if first {
			_, _ = fmt.Fprintln(s.err, "atoll: note: waiting for the node to prepare "+c.File)
		}
		seconds, err := strconv.ParseUint(response.Header.Get("Retry-After"), 10, 8)
		if err != nil {
			seconds = 5
		}
		select {
		case <-time.After(time.Duration(seconds) * time.Second):
		case <-ctx.Done():
			return 0, errors.New("interrupted")
		}
	}
}
