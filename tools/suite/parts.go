package main

import (
	"io/fs"
	"maps"
	"path"
	"slices"
	"strings"
)

const (
	seedsPart = "seeds"
	pageDir   = "node/web/client"
	// seedWord stands for a fresh seed in a job's command.
	seedWord = "{seed}"
	seeded   = "RAPID_SEED={seed} ATOLL_CLUSTER_SEED={seed} GOGC=400 GOMEMLIMIT=2GiB "
	goFlags  = "-vet=off -count=1 -timeout 0 "
	// The fuzzer gets a count, because at the end of a duration it can report its own deadline as a failure.
	fuzzFlags = "-vet=off -run - -fuzztime 20000x -fuzzminimizetime 100x "
)

// outsideRotation are the tests that no part runs, with the way to run them.
var outsideRotation = map[string]string{
	"tools/kubernetes TestChart":            "make kubernetes-test",
	"tools/lab TestPlantedCauses":           "make causes-test",
	"tools/load/recorded TestLongRecording": "make recording-hour",
	"tools/load TestWarmPathCost":           "by hand, with ATOLL_BASELINE",
}

// job is a shell command.
type job struct{ part, name, command string }

func (j job) key() string { return j.part + " " + j.name }

// parts holds the jobs of make long by the name of their part.
type parts map[string][]job

func (p parts) add(part, name, command string) { p[part] = append(p[part], job{part, name, command}) }

func findParts(tree fs.FS) (parts, error) {
	tests, err := findTests(tree)
	if err != nil {
		return nil, err
	}
	p := parts{}
	short := map[string][]string{}
	for _, t := range tests {
		p.addTest(t)
		if t.tag == "" && !t.isSimulation {
			short[t.dir] = append(short[t.dir], t.name)
		}
	}
	for _, dir := range slices.Sorted(maps.Keys(short)) {
		p.add("sim", dir, seeded+verboseTest("long", dir, short[dir]...))
		p.add("race", dir, raceTest(dir))
	}
	for _, pattern := range []string{"e2e/*.test.ts", "e2e/long/*.test.ts"} {
		files, err := fs.Glob(tree, path.Join(pageDir, pattern))
		if err != nil {
			return nil, err
		}
		for _, file := range files {
			p.add("browser", file, browserTest(strings.TrimPrefix(file, pageDir+"/")))
		}
	}
	return p, nil
}

func (p parts) addTest(t test) {
	name := t.dir + " " + t.name
	switch {
	case outsideRotation[name] != "":
	case t.tag == "lab" && strings.Contains(t.name, "StockClient"):
		p.add("jitsi", name, verboseTest("lab,long", t.dir, t.name))
	case t.tag == "lab":
		p.add("lab", name, verboseTest("lab,long", t.dir, t.name))
	case t.tag == "load":
		p.add("load", name, verboseTest("load", t.dir, t.name)+" -parallel 4")
	case strings.HasPrefix(t.name, "Fuzz"):
		p.add(seedsPart, name, "go test "+fuzzFlags+"-fuzz '"+exactly(t.name)+"' ./"+t.dir)
	case strings.HasSuffix(t.name, "Chaos"):
		p.add(seedsPart, name, seeded+verboseTest("long", t.dir, t.name)+" -chaos.seed={seed} -chaos.seeds=20")
	case t.tag == "long" || t.isSimulation:
		p.add("sim", name, seeded+verboseTest("long", t.dir, t.name))
	}
	if t.isSimulation {
		p.add("race", name, "ATOLL_SIM=1 "+raceTest(t.dir)+" -run '"+exactly(t.name)+"'")
	}
}

func verboseTest(tags, dir string, names ...string) string {
	return "go test " + goFlags + "-v -tags " + tags + " ./" + dir + " -run '" + exactly(names...) + "'"
}

// raceTest is not verbose, so the tests that skip themselves under the race detector do not fail their job.
func raceTest(dir string) string {
	return seeded + "CGO_ENABLED=1 sh tools/race.sh go test " + goFlags + "-race -short ./" + dir
}

func browserTest(file string) string {
	command := `ATOLL_BIN="$PWD/bin/atoll" npm --prefix ` + pageDir + " run e2e -- " + file
	if strings.Contains(file, "/long/") {
		return command + " --mode long"
	}
	return command
}
