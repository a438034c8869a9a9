package main

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/url"
	"os"
	"slices"
	"strings"
	"text/tabwriter"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/node/config"
	"github.com/atoll-mesh/atoll/node/config/settings"
	"github.com/atoll-mesh/atoll/node/config/textfile"
	"github.com/atoll-mesh/atoll/node/login"
	"github.com/atoll-mesh/atoll/node/policy/rights"
)

type loginCommand struct {
	Test loginTest `cmd:"" help:"Show the groups and rights of a user or token, or why it is refused."`
}

// loginTest reads the settings itself instead of querying a node: the admin API is unauthenticated, so it must not
// check passwords or reveal groups.
type loginTest struct {
	Name       string `arg:"" optional:"" help:"User in the accounts file or in LDAP. The password is read from the terminal or standard input."`
	Token      bool   `help:"Test a JWT or session token instead of a user. It is read from the terminal or standard input."`
	NoPassword bool   `help:"Look the user up as if the password were right."`
	Room       string `placeholder:"ROOM" help:"Show the rights in this room (room, tenant/room or its URL), and fail if the user may not enter."`
	Config     string `placeholder:"FILE" help:"Settings file (default: ATOLL_CONFIG, else /etc/atoll/atoll.yaml)."`
	Domain     string `placeholder:"NAME" help:"The cluster's domain, if the settings do not have it."`
	SecretFile string `placeholder:"FILE" help:"File with the cluster secret, needed to verify a session token."`
	JSON       bool   `name:"json" help:"Print JSON."`
}

// Validate is called by kong.
func (c loginTest) Validate() error {
	switch {
	case c.Token && (c.Name != "" || c.NoPassword):
		return errors.New("--token reads the token from standard input, and takes neither a name nor --no-password")
	case !c.Token && c.Name == "":
		return errors.New("want a user's name, or --token")
	case strings.Count(c.room(), "/") > 1 || c.Room != "" && c.room() == "":
		return fmt.Errorf("--room: %.100q is not a valid room; want room or tenant/room", c.Room)
	}
	return nil
}

func (c loginTest) room() string {
	if u, err := url.Parse(c.Room); err == nil && u.Host != "" {
		return strings.Trim(u.EscapedPath(), "/")
	}
	return strings.Trim(c.Room, "/")
}

// loginResult is what --json prints.
type loginResult struct {
	Method string       `json:"method"`
	ID     string       `json:"id"`
	Name   string       `json:"name"`
	Email  string       `json:"email"`
	Groups []string     `json:"groups"`
	Rooms  []roomRights `json:"rooms"`
}

type roomRights struct {
	Room     string `json:"room"`
	Open     bool   `json:"open"`
	Enter    bool   `json:"enter"`
	Moderate string `json:"moderate"` // "yes", "no" or "if first"
	Record   string `json:"record"`   // "yes", "no" or "as moderator"
	Why      string `json:"why,omitempty"`
}

// Run tries one login with the settings as they are on disk.
func (c loginTest) Run(s streams) error {
	service, err := c.service(s)
	if err != nil {
		return err
	}
	trial, err := c.try(s, service)
	if err != nil {
		return err
	}
	rooms := trial.Overview()
	if c.Room != "" {
		rooms = []login.Access{trial.In(c.room())}
	}
	result := resultOf(trial, rooms)
	if c.JSON {
		encoder := json.NewEncoder(s.out)
		encoder.SetIndent("", "  ")
		err = encoder.Encode(result)
	} else {
		err = result.show(s.out)
	}
	if err == nil && c.Room != "" && !rooms[0].Enter {
		err = errors.New("the login works, but not for this room")
	}
	return err
}

func (c loginTest) service(s streams) (*login.Service, error) {
	file := c.Config
	if _, err := os.Stat(unitSettingsFile); err == nil && cmp.Or(file, os.Getenv("ATOLL_CONFIG"), os.Getenv("ATOLL_LOGIN")) == "" {
		file = unitSettingsFile
	}
	var args []string
	for _, flag := range [][2]string{{"--config", file}, {"--domain", c.Domain}, {"--secret-file", c.SecretFile}} {
		if flag[1] != "" {
			args = append(args, flag[0], flag[1])
		}
	}
	cfg, err := config.Inspect(args, os.Environ(), serviceUser)
	if err == nil {
		cfg, err = settings.Preview(cfg)
	}
	if err != nil {
		return nil, err
	}
	for _, warning := range cfg.Warnings {
		_, _ = fmt.Fprintln(s.err, "atoll: warning: "+warning)
	}
	if !cfg.Login.On {
		return nil, errors.New("the settings have no login section, so everybody may open rooms; if the node has other settings, name them with --config")
	}
	if cfg.Secret.IsZero() {
		cfg.Secret = identity.NewSecret() // no session token verifies with it
	}
	service := login.New(cfg.Domain, identity.NewKeyring(cfg.Secrets()...), slog.New(slog.DiscardHandler))
	return service, service.Set(cfg.Login)
}

func (c loginTest) try(s streams, service *login.Service) (trial *login.Trial, err error) {
	ctx := context.Background() // every method has a timeout of its own
	var credential string
	switch {
	case c.NoPassword:
		trial, err = service.TryName(ctx, c.Name)
	case c.Token:
		if credential, err = readCredential(s.err, "token"); err != nil {
			return nil, err
		}
		trial, err = service.TryToken(ctx, tokenIn(credential))
	default:
		if credential, err = readCredential(s.err, "password"); err != nil {
			return nil, err
		}
		trial, err = service.TryPassword(ctx, c.Name, credential)
	}
	if err == nil {
		return trial, nil
	}
	var reasons []error
	for line := range strings.SplitSeq(err.Error(), "\n") {
		reasons = append(reasons, errors.New("refused: "+printable(line)))
	}
	if rights.ReasonOf(err, "") == rights.SessionInvalid && c.SecretFile == "" {
		reasons = append(reasons, errors.New("a session token is checked with the cluster's secret: unless the settings have it, name it with --secret-file"))
	}
	return nil, errors.Join(reasons...)
}

// tokenIn extracts the token from a pasted URL, where it follows jwt= and may be quoted.
func tokenIn(text string) string {
	text = textfile.Value(text)
	if _, rest, ok := strings.Cut(text, "jwt="); ok {
		text = rest
	}
	if end := strings.IndexAny(text, "&#"); end >= 0 {
		text = text[:end]
	}
	return strings.NewReplacer("%22", "", `"`, "").Replace(text)
}

// readCredential prompts on a terminal without echo, and otherwise reads the first line of standard input.
func readCredential(prompt io.Writer, what string) (string, error) {
	text, err := readSecretLine(prompt, what)
	if err != nil {
		return "", fmt.Errorf("read the %s: %w", what, err)
	}
	if text == "" {
		return "", fmt.Errorf("the %s is empty; want it on the terminal or in the first line of standard input", what)
	}
	return text, nil
}

func resultOf(trial *login.Trial, rooms []login.Access) loginResult {
	p := trial.Person
	groups := append([]string{}, p.Groups...)
	slices.Sort(groups)
	result := loginResult{Method: p.Method, ID: p.ID, Name: p.Name, Email: p.Email, Groups: slices.Compact(groups)}
	for _, access := range rooms {
		moderate := "if first"
		if access.Host {
			moderate = "yes"
		} else if access.Follower {
			moderate = "no"
		}
		record := "as moderator"
		if !access.Enter || access.Record != nil && !*access.Record {
			record = "no"
		} else if access.Record != nil || access.Host {
			record = "yes"
		}
		result.Rooms = append(result.Rooms, roomRights{access.Room, access.Open, access.Enter, moderate, record, access.Why})
	}
	return result
}

func (r loginResult) show(w io.Writer) error {
	table := tabwriter.NewWriter(w, 0, 0, 2, ' ', 0)
	for _, row := range [][2]string{{"method", r.Method}, {"id", r.ID}, {"name", r.Name}, {"mail", r.Email}, {"groups", strings.Join(r.Groups, ", ")}} {
		_, _ = fmt.Fprintf(table, "%s\t%s\n", row[0], printable(cmp.Or(row[1], "-")))
	}
	_, _ = fmt.Fprint(table, "\nROOM\tOPEN\tENTER\tMODERATE\tRECORD\n")
	word := map[bool]string{true: "yes", false: "no"}
	for _, room := range r.Rooms {
		last := room.Record
		if room.Why != "" {
			last += " (" + room.Why + ")"
		}
		_, _ = fmt.Fprintf(table, "%s\t%s\t%s\t%s\t%s\n", printable(room.Room), word[room.Open], word[room.Enter], room.Moderate, printable(last))
	}
	return table.Flush()
}
