package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"

	"github.com/atoll-mesh/atoll/node/doctor"
)

type doctorCommand struct {
	adminFlags

	JSON bool `name:"json" help:"Print JSON."`
}

// errChecksFailed makes the command fail after the report has shown why.
var errChecksFailed = errors.New("at least one check failed, see above")

// Run has a node diagnose itself with the help of its peers, and prints the report.
func (c doctorCommand) Run(s streams) error {
	client, err := c.client(s)
	if err != nil {
		return err
	}
	var report doctor.Report
	if err := client.call(doctorTimeout, http.MethodGet, "/api/v1/doctor", nil, &report); err != nil {
		return err
	}
	if c.JSON {
		encoder := json.NewEncoder(s.out)
		encoder.SetIndent("", "  ")
		err = encoder.Encode(report)
	} else {
		err = showReport(s, report)
	}
	if err == nil && report.Status == doctor.Fail {
		err = errChecksFailed
	}
	return err
}

// showReport writes one line per check, followed by its remedy.
func showReport(s streams, report doctor.Report) error {
	for _, c := range report.Checks {
		line := fmt.Sprintf("%-4s  %-11s  %s\n", c.Status, c.Area, printable(c.Text))
		if c.Remedy != "" {
			line += fmt.Sprintf("      %-11s  -> %s\n", "", printable(c.Remedy))
		}
		if _, err := fmt.Fprint(s.out, line); err != nil {
			return err
		}
	}
	return nil
}
