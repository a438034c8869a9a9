package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/atoll-mesh/atoll/node/registry/api"
	"github.com/atoll-mesh/atoll/node/registry/stored"
)

// roomsTimeout leaves the node time to ask its peers for a running meeting.
const roomsTimeout = 20 * time.Second

type roomsCommand struct {
	List   roomsList   `cmd:"" help:"List the stored rooms."`
	Create roomsCreate `cmd:"" help:"Store a room, and print its links."`
	Show   roomsShow   `cmd:"" help:"Print a stored room's settings and links."`
	Change roomsChange `cmd:"" help:"Change a stored room. A new name replaces the guest link."`
	Revoke roomsRevoke `cmd:"" help:"Replace a stored room's host link, viewers' link or stream key, or all with the PIN."`
	Rekey  roomsRekey  `cmd:"" help:"Revoke all keys and the PIN of every stored room, after a theft."`
	Delete roomsDelete `cmd:"" help:"Delete a stored room at every node."`
}

// roomsClient sends requests below [api.RoomsPath].
type roomsClient struct{ adminClient }

func newRoomsClient(f jsonFlags, s streams) (roomsClient, error) {
	client, err := f.client(s)
	return roomsClient{client}, err
}

// send decodes the response into result, unless that is nil.
func (c roomsClient) send(method, rest string, request, result any) (err error) {
	var body io.Reader
	if request != nil {
		text, err := json.Marshal(request)
		if err != nil {
			return err
		}
		body = bytes.NewReader(text)
	}
	var response *http.Response
	if result != nil {
		err = c.call(roomsTimeout, method, api.RoomsPath+rest, body, result)
	} else if response, err = c.do(context.Background(), roomsTimeout, method, api.RoomsPath+rest, body); err == nil {
		return response.Body.Close()
	}
	var refusal refusalError
	var explained api.ErrorBody
	if errors.As(err, &refusal) && json.Unmarshal([]byte(refusal.text), &explained) == nil && explained.Error != nil {
		return errors.New(printable(explained.Error.Message))
	}
	return err
}

var roomID = regexp.MustCompile(`^[0-9a-f]{24}$`)

// resolve returns the ID of a room that is given by its ID, its name or else its title.
func (c roomsClient) resolve(room string) (string, error) {
	if roomID.MatchString(room) {
		return room, nil
	}
	var named, titled api.Rooms
	err := c.send(http.MethodGet, "?name="+url.QueryEscape(room), nil, &named)
	if len(named.Rooms) == 1 {
		return named.Rooms[0].ID, nil
	}
	if err != nil && isRoomName(room) {
		return "", err
	}
	if err := c.send(http.MethodGet, "?title="+url.QueryEscape(room), nil, &titled); err != nil {
		return "", err
	}
	var ids []string
	for _, r := range titled.Rooms {
		ids = append(ids, r.ID)
	}
	switch len(ids) {
	case 0:
		return "", fmt.Errorf("no stored room has the name %q, or that title", room)
	case 1:
		return ids[0], nil
	}
	return "", fmt.Errorf("several rooms have the title %q; give an ID: %s", room, printable(strings.Join(ids, ", ")))
}

func isRoomName(text string) bool {
	_, err := stored.ParseName(text)
	return err == nil
}

type roomsList struct {
	Flags     jsonFlags `embed:""`
	Owner     *string   `help:"Only the rooms of this owner, such as account:ann."`
	Ownerless bool      `help:"Only the rooms without an owner in good standing, with the cause."`
}

// Run prints all pages.
func (c roomsList) Run(s streams) error {
	client, err := newRoomsClient(c.Flags, s)
	if err != nil {
		return err
	}
	query := url.Values{"limit": {strconv.Itoa(api.MaxLimit)}}
	if c.Owner != nil {
		query.Set("owner", *c.Owner)
	}
	var text strings.Builder
	table := tabwriter.NewWriter(&text, 0, 0, 2, ' ', 0)
	_, _ = fmt.Fprintln(table, "ID\tNAME\tOWNER\tACCESS\tSTATE\tLAST USED\tTITLE")
	rooms, warning := []api.Room{}, ""
	for more := true; more; {
		var page api.Rooms
		if err := client.send(http.MethodGet, "?"+query.Encode(), nil, &page); err != nil {
			return err
		}
		for _, r := range page.Rooms {
			if c.Ownerless && r.Ownerless == "" {
				continue
			}
			if r.Warning != "" {
				printWarning(s, r.Name+": "+r.Warning)
			}
			owner := or(truncateName(r.Owner), "-")
			if c.Ownerless {
				owner += " (" + string(r.Ownerless) + ")"
			}
			if c.Flags.JSON {
				rooms = append(rooms, r)
			} else {
				printRow(table, r.ID, truncateName(r.Name), owner, string(r.Access), r.State, lastUsed(r), r.Title)
			}
		}
		if page.Partial {
			warning = "the node's table is incomplete, so rooms may be missing or outdated; see atoll doctor"
		}
		more = page.Next != ""
		query.Set("after", page.Next)
	}
	_ = table.Flush() // into memory
	printWarning(s, warning)
	return c.Flags.print(s.out, map[string]any{"rooms": rooms}, text.String())
}

func printRow(table io.Writer, cells ...string) {
	for i, cell := range cells {
		cells[i] = printable(cell)
	}
	_, _ = fmt.Fprintln(table, strings.Join(cells, "\t"))
}

func lastUsed(r api.Room) string {
	if r.LastUsed == nil {
		return "never"
	}
	return *r.LastUsed
}

func printWarning(s streams, warning string) {
	if warning != "" {
		_, _ = fmt.Fprintln(s.err, "atoll: warning: "+printable(warning))
	}
}

func (f jsonFlags) printRoom(s streams, r api.Room) error {
	printWarning(s, r.Warning)
	controls := slices.DeleteFunc(slices.Sorted(maps.Keys(r.Controls)), func(name string) bool { return !r.Controls[name] })
	expires := "never"
	if r.Expires != nil {
		expires = r.Expires.UTC().Format(time.RFC3339)
	}
	var text strings.Builder
	table := tabwriter.NewWriter(&text, 0, 0, 2, ' ', 0)
	for _, row := range [][2]string{
		{"id", r.ID},
		{"name", r.Name},
		{"title", r.Title},
		{"state", r.State},
		{"owner", r.Owner},
		{"co-hosts", strings.Join(r.CoHosts, ", ")},
		{"access", string(r.Access)},
		{"controls", strings.Join(controls, ", ")},
		{"recordings need login", strconv.FormatBool(r.RecordingsNeedLogin)},
		{"expires", expires},
		{"created", r.Created.UTC().Format(time.RFC3339)},
		{"last used", lastUsed(r)},
		{"guest link", r.Links.Guest},
		{"host link", r.Links.Host},
		{"viewers' link", r.Links.Viewer},
		{"WHIP address", r.Links.WHIP},
		{"stream key", r.Keys.Stream},
	} {
		printRow(table, row[0], or(row[1], "-"))
	}
	_ = table.Flush() // into memory
	return f.print(s.out, r, text.String())
}

// roomSettings are the flags of create and change.
type roomSettings struct {
	Name                *string `help:"Name, or tenant/name. An empty one is generated."`
	Title               *string `help:"Title."`
	Owner               *string `help:"Name or key of a user, such as account:ann. Without one, the host link is the ownership."`
	CoHosts             *string `placeholder:"USER,..." help:"All co-hosts, by user name or email address."`
	Access              *string `placeholder:"open|lobby|login" help:"Who may enter once a host is in. A new room has a lobby."`
	Controls            *string `placeholder:"NAME,..." help:"All host controls that a meeting starts with, such as start_audio_muted."`
	RecordingsNeedLogin *bool   `negatable:"" help:"Only users who have logged in may watch the recordings."`
	Expires             *string `placeholder:"TIME|never" help:"When the room is deleted, such as 2030-07-31T18:00:00Z."`
}

func (f roomSettings) edit() api.Edit {
	e := api.Edit{Name: f.Name, Title: f.Title, Owner: f.Owner, Access: (*stored.Access)(f.Access), RecordingsNeedLogin: f.RecordingsNeedLogin}
	if f.CoHosts != nil {
		e.CoHosts = &[]string{*f.CoHosts} // the node finds the people in it
	}
	if f.Controls != nil {
		e.Controls = api.ControlsOf(0)
		for _, name := range strings.Fields(strings.NewReplacer(",", " ", "-", "_").Replace(*f.Controls)) {
			e.Controls[name] = true
		}
	}
	if f.Expires != nil {
		e.Expires, _ = json.Marshal(*f.Expires) // a string always marshals
		if *f.Expires == "never" {
			e.Expires = json.RawMessage("null")
		}
	}
	return e
}

type roomsCreate struct {
	Flags    jsonFlags    `embed:""`
	Settings roomSettings `embed:""`
}

// Run stores a room.
func (c roomsCreate) Run(s streams) error {
	client, err := newRoomsClient(c.Flags, s)
	if err != nil {
		return err
	}
	var room api.Room
	if err := client.send(http.MethodPost, "", c.Settings.edit(), &room); err != nil {
		return err
	}
	return c.Flags.printRoom(s, room)
}

// oneRoom is the start of the commands for one room.
type oneRoom struct {
	Flags jsonFlags `embed:""`
	Room  string    `arg:"" help:"ID, name or title of the room."`
}

func (c oneRoom) send(s streams, method, rest string, request, result any) (id string, err error) {
	client, err := newRoomsClient(c.Flags, s)
	if err != nil {
		return "", err
	}
	if id, err = client.resolve(c.Room); err != nil {
		return "", err
	}
	return id, client.send(method, "/"+url.PathEscape(id)+rest, request, result)
}

// show prints the room that a request returns.
func (c oneRoom) show(s streams, method, rest string, request any) error {
	var room api.Room
	if _, err := c.send(s, method, rest, request, &room); err != nil {
		return err
	}
	return c.Flags.printRoom(s, room)
}

type roomsShow struct {
	Target oneRoom `embed:""`
}

// Run prints a room.
func (c roomsShow) Run(s streams) error { return c.Target.show(s, http.MethodGet, "", nil) }

type roomsChange struct {
	Target   oneRoom      `embed:""`
	Settings roomSettings `embed:""`
}

// Run changes the settings that are given.
func (c roomsChange) Run(s streams) error {
	return c.Target.show(s, http.MethodPatch, "", c.Settings.edit())
}

type roomsRevoke struct {
	Target oneRoom          `embed:""`
	Keys   []stored.KeyKind `arg:"" enum:"host,viewer,stream,all" help:"Which to replace: ${enum}."`
}

// Run replaces keys.
func (c roomsRevoke) Run(s streams) error {
	return c.Target.show(s, http.MethodPost, "/revoke", api.Revocation{Keys: c.Keys})
}

type roomsDelete struct {
	Target oneRoom `embed:""`
}

// Run deletes a room.
func (c roomsDelete) Run(s streams) error {
	id, err := c.Target.send(s, http.MethodDelete, "", nil, nil)
	if err != nil {
		return err
	}
	return c.Target.Flags.print(s.out, map[string]any{"id": id}, "deleted "+printable(id)+"\n")
}
