package main

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"time"

	"github.com/atoll-mesh/atoll/node/login/account"
	"github.com/atoll-mesh/atoll/node/login/leavefeature"
	"github.com/atoll-mesh/atoll/node/policy/naming"
)

// leaveTimeout leaves the node time to ask the directory and its peers.
const leaveTimeout = 30 * time.Second

// onePerson is the start of the commands for a person of any login method.
type onePerson struct {
	Person string `arg:"" help:"User name, email address, or a key such as directory:ann."`
	adminFlags
}

// send prints the warnings of the report.
func (c onePerson) send(s streams, verb, successor string) (report leavefeature.Report, err error) {
	client, err := c.client(s)
	if err != nil {
		return report, err
	}
	body, _ := json.Marshal(leavefeature.Request{Person: c.Person, Successor: successor}) // strings always marshal
	err = client.call(leaveTimeout, http.MethodPost, leavefeature.Path+verb, bytes.NewReader(body), &report)
	var refusal refusalError
	if errors.As(err, &refusal) {
		switch refusal.status {
		case http.StatusNotFound, http.StatusMethodNotAllowed:
			return report, fmt.Errorf("the node at %s runs an older release, which lacks this command", client.addr)
		case http.StatusBadRequest:
			return report, errors.New(refusal.text)
		}
	}
	for _, warning := range report.Warnings {
		printWarning(s, warning)
	}
	return report, err
}

func (c onePerson) run(s streams, verb, result string) error {
	report, err := c.send(s, verb, "")
	if err == nil {
		printRow(s.out, report.Person+" "+result)
	}
	return err
}

type userLogout struct{ onePerson }

// Run logs a person out everywhere.
func (c userLogout) Run(s streams) error {
	return c.run(s, "logout", "is logged out everywhere, and can log in again")
}

type userReadmit struct{ onePerson }

// Run lifts a removal.
func (c userReadmit) Run(s streams) error {
	return c.run(s, "readmit", "can log in, and regains nothing that a removal has taken")
}

type userRemove struct {
	onePerson
	Successor string `placeholder:"PERSON" help:"Who gets the rooms and recordings (default: the operator)."`
	File      string `placeholder:"FILE" help:"Accounts file. Without --admin or --successor, no node is asked."`
}

// Run removes a person through a node. An account of the local file needs none, unless it has a successor.
func (c userRemove) Run(s streams) error {
	file := accountsFile{File: c.File, Config: c.Config}
	name, notInFile := file.find(c.Person)
	if c.File != "" && c.Admin == "" && c.Successor == "" {
		if notInFile != nil {
			return notInFile
		}
		return file.remove(name)
	}
	if notInFile == nil {
		c.Person = naming.Name("account:" + name).Text()
	}
	report, err := c.send(s, "remove", c.Successor)
	switch {
	case err == nil:
		printRemoval(s.out, report)
	case c.Successor != "":
		return err
	case notInFile != nil:
		return errors.Join(err, notInFile)
	case errors.As(err, new(refusalError)): // the node has failed, which the edit may not cure
		return errors.Join(err, file.remove(name))
	default:
		printWarning(s, fmt.Sprintf("only editing %s, which takes effect when a node reads it: %v", file.File, err))
	}
	name, notInFile = file.find(c.Person) // a node has edited its own file
	if notInFile != nil {
		return nil
	}
	return file.remove(name)
}

func printRemoval(w io.Writer, r leavefeature.Report) {
	heir := cmp.Or(r.Successor, "the operator")
	printRow(w, "removed "+r.Person+": sessions, connections, links and keys have ended")
	printRow(w, fmt.Sprintf("rooms that pass to %s, with their recordings: %d", heir, len(r.Rooms)))
	for _, room := range r.Rooms {
		printRow(w, "  "+room.String())
	}
	if r.Successor == "" {
		printRow(w, "other recordings pass to the operator too")
		printRow(w, "to name a successor, repeat the command with "+r.Person+" and --successor")
		return
	}
	printRow(w, fmt.Sprintf("other recordings that pass to %s: %d", heir, r.Recordings))
}

// find locates the file, and returns the name of the account that a text means.
func (f *accountsFile) find(text string) (string, error) {
	err := f.locate(io.Discard)
	if err != nil {
		return "", err
	}
	_, all, err := f.read()
	if err != nil {
		return "", err
	}
	spellings := []naming.Name{naming.Name(text)}
	parsed, _ := naming.Parse(text)
	if len(parsed) == 1 {
		spellings = append(spellings, parsed[0])
	}
	for _, spelling := range spellings {
		a, found := all[account.Canonical(strings.TrimPrefix(string(spelling), "account:"))]
		if found {
			return a.Name, nil
		}
	}
	return "", fmt.Errorf("%s has no account in %s", text, f.File)
}

func (f accountsFile) remove(name string) error {
	return f.edit(func(text string, _ map[string]account.Account) (string, error) {
		edited, _, err := account.Remove(text, name)
		return edited, err
	})
}
