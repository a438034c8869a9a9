package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"

	"github.com/atoll-mesh/atoll/node/doctor"
)

type doctorCommand struct {
	Admin string `default:"${admin}" env:"ATOLL_ADMIN" help:"Address of the node's admin API."`
	JSON  bool   `name:"json" help:"Print JSON."`
}

// errChecksFailed makes the command fail after the report has shown why.
var errChecksFailed = errors.New("at least one check failed, see above")

// Run has a node diagnose itself with the help of its peers, and prints the report.
func (c doctorCommand) Run(s streams) error {
	base, err := adminURL(c.Admin)
	if err != nil {
		return fmt.Errorf("--admin: %w", err)
	}
	var report doctor.Report
	if err := getWithTimeout(doctorTimeout, base+"/api/v1/doctor", &report); err != nil {
		return explainNoResponse(c.Admin, err)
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

// explainNoResponse adds the likely cause to a failed admin request. The kernel accepts connections even for a node
// that is out of file descriptors.
func explainNoResponse(admin string, err error) error {
	var op *net.OpError
	if errors.Is(err, context.DeadlineExceeded) && !(errors.As(err, &op) && op.Op == "dial") {
		return fmt.Errorf("%s accepts connections but does not answer; if the node's log says that no file descriptors are left, raise its LimitNOFILE: %w", admin, err)
	}
	return fmt.Errorf("no node answers at %s; is it running, and is this its --admin? %w", admin, err)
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
