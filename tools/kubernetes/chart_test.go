//go:build load && linux

package kubernetes_test

import (
	"context"
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"crypto/x509"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/tools/release"
	"github.com/atoll-mesh/atoll/tools/testfile"
)

const (
	lastRelease = release.Last
	oldImage    = "registry.example.org/atoll:0.9"
	newImage    = "registry.example.org/atoll:1.0" // as in the manual
)

type step struct {
	name string
	run  func(*testing.T)
}

// TestChart follows three installations, one after another. Within each, a step builds on those before it.
func TestChart(t *testing.T) {
	prepare(t)
	installation := func(name string, steps ...step) {
		t.Run(name, func(t *testing.T) {
			sh(t, "kubectl delete namespace atoll --ignore-not-found")
			for at, s := range steps {
				if !t.Run(s.name, s.run) {
					if explain(t); at == 0 {
						return
					}
				}
			}
		})
	}
	installation("Upgraded",
		step{"InstallLastRelease", installLastRelease},
		step{"UpgradeDuringMeeting", upgradeDuringMeeting},
		step{"RollBackDuringMeeting", rollBackDuringMeeting},
		step{"UpgradeWithOldValues", upgradeWithOldValues},
		step{"Typo", refuseTypo},
		step{"Reload", reload},
		step{"SecretSetting", addSecretSetting},
		step{"Monitoring", monitor},
		step{"Recordings", turnOnRecordings},
		step{"EvictionBesideAnotherRelease", evictBesideAnotherRelease},
	)
	installation("Fresh",
		step{"Install", install},
		step{"SecondRegion", drainSecondRegion},
		step{"FilesAndNames", addFilesAndNames},
		step{"ReplaceClaim", replaceClaim},
	)
	installation("WithoutHelm", step{"Apply", applyManifests})
}

// prepare provides the cluster, the chart and the image of both releases, and the domain's certificate.
func prepare(t *testing.T) {
	defer func() {
		if t.Failed() {
			explain(t)
		}
	}()
	startCluster(t)
	sh(t, fmt.Sprintf(`mkdir old
		git -c safe.directory='*' -C %[1]s archive %[2]s deploy/helm deploy/container | tar -x -C old
		helm package %[1]s/deploy/helm
		mv atoll-*.tgz atoll-chart.tgz
		ln -s %[1]s/bin/atoll atoll-linux-amd64`, source(t, "."), lastRelease))
	importImage(t, oldImage, source(t, "bin/atoll-"+lastRelease), "old/deploy/container/Containerfile", machines[:2]...)
	importImage(t, newImage, source(t, "bin/atoll"), source(t, "deploy/container/Containerfile"), machines...)
	certificate, key := selfSigned(&x509.Certificate{DNSNames: []string{domain, "*." + domain}})
	trusted.AppendCertsFromPEM(certificate)
	testfile.Write(t, state+"/tls.crt", certificate)
	testfile.Write(t, state+"/tls.key", key)
}

// createNamespace runs the manual's installation up to Helm, adds the certificate, and returns the other commands.
func createNamespace(t *testing.T) (rest string) {
	commands := printed(t, "helm install atoll ")
	at := strings.Index(commands, "helm install")
	sh(t, commands[:at]+"kubectl -n atoll create secret tls tls --cert tls.crt --key tls.key")
	return commands[at:]
}

func installLastRelease(t *testing.T) {
	writeValues(t)
	createNamespace(t)
	sh(t, "helm install atoll old/deploy/helm -n atoll -f values.yaml --set storageSize=64Mi,image="+oldImage)
	awaitRollout(t, "atoll")
	awaitMesh(t, 2)
	checkServesUnprivileged(t)
}

// replacePods has a meeting while change replaces both pods with those of a version.
func replacePods(t *testing.T, version string, change func()) {
	before := awaitMesh(t, 2)
	m := meet(t, strings.ToLower(strings.ReplaceAll(t.Name(), "/", "-")))
	change()
	for _, node := range awaitMesh(t, 2) {
		if node.Version != version || !slices.ContainsFunc(before, func(old member) bool { return old.Name == node.Name && old.Version != version }) {
			t.Errorf("%+v is not one of %+v with the version %s", node, before, version)
		}
	}
	m.checkUnbroken(t)
	checkServesUnprivileged(t)
}

func currentVersion(t *testing.T) string {
	return strings.Fields(sh(t, "./atoll-linux-amd64 version"))[1]
}

func upgradeDuringMeeting(t *testing.T) {
	replacePods(t, currentVersion(t), func() { upgrade(t, "{}") })
}

func rollBackDuringMeeting(t *testing.T) {
	replacePods(t, lastRelease, func() {
		sh(t, "helm rollback atoll -n atoll")
		awaitRollout(t, "atoll")
	})
}

func upgradeWithOldValues(t *testing.T) {
	replacePods(t, currentVersion(t), func() {
		sh(t, "helm upgrade atoll atoll-chart.tgz -n atoll --reuse-values --set image="+newImage)
		awaitRollout(t, "atoll")
	})
}

func refuseTypo(t *testing.T) {
	if out := refusal(t, "--set settings.lobyy=x"); !strings.Contains(out, "lobyy") {
		t.Errorf("the refusal does not name the typo: %s", out)
	}
}

// reload changes one setting of the cluster, and one that each node must read itself.
func reload(t *testing.T) {
	before := containers(t)
	upgrade(t, "settings: {log: debug, client: {title: Reloaded}}")
	for at, address := range machines[:2] {
		eventually(t, func() error {
			if _, page := fetch(t, "https://"+address+"/"); !strings.Contains(page, "Reloaded") {
				return fmt.Errorf("the page of %s has its old title", address)
			}
			return nil
		})
		eventually(t, func() error {
			for _, address := range machines[:2] {
				join(t, "reloaded", address, "443").Leave()
			}
			_, err := try(t.Context(), fmt.Sprintf("kubectl -n atoll logs atoll-%d | grep -q DEBUG", at))
			return err
		})
	}
	upgrade(t, "settings: {log: info}")
	checkNoRestart(t, before)
}

// addSecretSetting adds a webhook, whose key must reach the running pods and not the ConfigMap.
func addSecretSetting(t *testing.T) {
	key := []byte(rand.Text() + rand.Text())
	var signed atomic.Bool
	listener, err := net.Listen("tcp", gateway+":0")
	if err != nil {
		t.Fatal(err)
	}
	receiver := &httptest.Server{Listener: listener, Config: &http.Server{Handler: http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		mac := hmac.New(sha256.New, key)
		fmt.Fprintf(mac, "%s.%s.", r.Header.Get("Webhook-Id"), r.Header.Get("Webhook-Timestamp"))
		if _, err := io.Copy(mac, r.Body); err == nil && r.Header.Get("Webhook-Signature") == "v1,"+base64.StdEncoding.EncodeToString(mac.Sum(nil)) {
			signed.Store(true)
		}
	})}}
	receiver.Start()
	defer receiver.Close()

	before, secret := containers(t), base64.StdEncoding.EncodeToString(key)
	upgrade(t, fmt.Sprintf("settings: {webhook-url: %q, webhook-secret: %q}", receiver.URL, "whsec_"+secret))
	eventually(t, func() error {
		if join(t, "reported", machines[0], "443").Leave(); !signed.Load() {
			return errors.New("no signed webhook has arrived")
		}
		return nil
	})
	if strings.Contains(sh(t, "kubectl -n atoll get configmap,statefulset -o json"), secret) {
		t.Error("the key is outside the Secret")
	}
	upgrade(t, `settings: {webhook-url: "off", webhook-secret: null}`)
	checkNoRestart(t, before)
}

func monitor(t *testing.T) {
	// A PodMonitor makes Prometheus scrape the pods' addresses at the port of this name.
	targets := strings.Fields(sh(t, `kubectl -n atoll get pods -o jsonpath='{range .items[*]}{.status.podIP}:{.spec.containers[0].ports[?(@.name=="metrics")].containerPort} {end}'`))
	if len(targets) != 2 {
		t.Fatalf("the targets are %q, want two", targets)
	}
	for _, target := range targets {
		if code, body := fetch(t, "http://"+target+"/metrics"); code != http.StatusOK || !strings.Contains(body, "\natoll_") {
			t.Errorf("%s answers %d for the metrics: %.200s", target, code, body)
		}
		for _, path := range []string{"/api/v1/cluster", "/api/v1/recordings", "/console/", "/debug/pprof/"} {
			if code, _ := fetch(t, "http://"+target+path); code != http.StatusNotFound {
				t.Errorf("%s answers %d for %s, want 404", target, code, path)
			}
		}
	}
	for _, address := range machines[:2] {
		if response, err := client.Get("http://" + address + ":9090/api/v1/cluster"); !errors.Is(err, syscall.ECONNREFUSED) {
			t.Errorf("the admin port of %s answers %v, %v; want a refused connection", address, response, err)
		}
	}

	start(t, "port-forward", strings.TrimSpace(printed(t, "port-forward")))
	await(t, "cat port-forward.log", "Forwarding from")
	if code, body := fetch(t, "http://127.0.0.1:9090/api/v1/cluster"); code != http.StatusOK {
		t.Errorf("the forwarded admin API answers %d: %s", code, body)
	}
}

// turnOnRecordings enlarges the small claims, and records a meeting that began before that.
func turnOnRecordings(t *testing.T) {
	m := meet(t, "recorded")
	before := containers(t)
	editValues(t, "settings: {recordings: /data/recordings}")
	if out := refusal(t, ""); !strings.Contains(out, "64Mi is too small") {
		t.Errorf("the refusal does not name the claims: %s", out)
	}
	sh(t, printed(t, "patch pvc"))
	editValues(t, "storageSize: 20Gi")
	awaitRollout(t, "atoll")

	jibri := func(action string) error {
		ctx, cancel := context.WithTimeout(t.Context(), 30*time.Second)
		defer cancel()
		answer, err := m[0].Stream().Request(ctx, m[0].RoomJID()+"/focus", "set",
			`<jibri xmlns="http://jitsi.org/protocol/jibri" action="`+action+`" recording_mode="file"/>`)
		if err == nil && answer.Attr("type") != "result" {
			err = fmt.Errorf("%s recording: %s", action, answer.Raw)
		}
		return err
	}
	eventually(t, func() error { return jibri("start") }) // the kubelet delivers the setting
	time.Sleep(10 * time.Second)
	if err := jibri("stop"); err != nil {
		t.Fatal(err)
	}
	const recordings = "kubectl -n atoll exec atoll-0 -- /atoll recordings "
	eventually(t, func() error {
		file, err := try(t.Context(), recordings+"get $("+recordings+`list | sed -n '2s/ .*//p') -o -`)
		if err == nil && (!strings.HasPrefix(file, "\x1a\x45\xdf\xa3") || len(file) < 10_000) {
			err = fmt.Errorf("the recording has %d bytes and begins with %.4q, want WebM", len(file), file)
		}
		return err
	})
	t.Log(sh(t, recordings+"list"))
	m.checkUnbroken(t)
	checkNoRestart(t, before)
}

// installOnSpareMachine installs a release of one pod, with the manual's other ports and its choice of machines.
func installOnSpareMachine(t *testing.T, release, flags string) {
	testfile.Write(t, state+"/ports.yaml", printed(t, "nodeSelector"))
	sh(t, "helm install "+release+" atoll-chart.tgz -n atoll -f ports.yaml --set replicas=1 "+flags)
	awaitRollout(t, release)
}

func evictBesideAnotherRelease(t *testing.T) {
	sh(t, `kubectl -n atoll create secret generic other --from-literal=secret="$(./atoll-linux-amd64 secret)"`)
	installOnSpareMachine(t, "other", "--set secretName=other --set image="+newImage)
	if found, err := resolve(t.Context(), "atoll-mesh.atoll.svc.cluster.local."); err != nil || slices.Contains(found, machines[2]) {
		t.Errorf("the service has the addresses %v, want none of the other release: %v", found, err)
	}

	m := meet(t, "evicted")
	sh(t, "kubectl drain "+machineName(machines[0]))
	// The budget protects the last pod.
	if out, err := try(t.Context(), "kubectl drain --timeout 3s "+machineName(machines[1])+" 2>&1"); err == nil || !strings.Contains(out, "disruption budget") {
		t.Errorf("the eviction of the last pod ends with %v: %s", err, out)
	}
	sh(t, "kubectl uncordon "+machineName(machines[0])+" "+machineName(machines[1]))
	awaitRollout(t, "atoll")
	awaitMesh(t, 2)
	m.checkUnbroken(t)
	if to := m[0].session.Uplink().Addr().String(); to != machines[1] {
		t.Errorf("%s sends to %s, want %s", m[0].name, to, machines[1])
	}
}

func install(t *testing.T) {
	writeValues(t)
	t.Log(sh(t, createNamespace(t)))
	awaitMesh(t, 2)
	checkServesUnprivileged(t)
	if got := sh(t, "kubectl -n atoll get pvc -o jsonpath='{.items[*].spec.resources.requests.storage}'"); got != "10Gi 10Gi" {
		t.Errorf("the pods claim %s, want 10Gi each", got)
	}
}

// drainSecondRegion drains the only node of a region. A room that is bound to the region keeps it draining for longer than the
// liveness probe would tolerate a failure.
func drainSecondRegion(t *testing.T) {
	upgrade(t, "settings: {regions: {rooms: [{name: bound, region: us}]}}")
	testfile.Write(t, state+"/values-us.yaml", printed(t, "region: us"))
	installOnSpareMachine(t, "us", "-f values-us.yaml --set tlsSecretName=tls")
	defer upgrade(t, `settings: {regions: "off"}`)
	defer sh(t, "helm uninstall us -n atoll --wait")
	if members := awaitMesh(t, 3); !slices.ContainsFunc(members, func(m member) bool { return m.Region == "us" }) {
		t.Fatalf("the members are %+v, want one in us", members)
	}
	await(t, "kubectl -n atoll exec us-0 -- /atoll settings show", "bound")
	defer join(t, "bound", machines[2], "8443").Abort()

	const deadline = 80 * time.Second
	began := time.Now()
	start(t, "drain", "kubectl -n atoll exec us-0 -- /atoll drain --deadline "+deadline.String())
	const status = `kubectl -n atoll get pod us-0 -o jsonpath='{range .status.containerStatuses[0]}ready={.ready} restarts={.restartCount} {.lastState.terminated.reason}{end}'`
	await(t, status, "ready=false restarts=0")
	t.Logf("the pod is unready %v after the drain began", time.Since(began).Round(time.Second))
	time.Sleep(time.Until(began.Add(deadline - 5*time.Second)))
	if got := sh(t, status); got != "ready=false restarts=0" {
		t.Errorf("near the end of its drain the pod has %s", got)
	}
	await(t, status, "ready=true restarts=1 Completed")
	if events := sh(t, "kubectl -n atoll get events --field-selector involvedObject.name=us-0"); strings.Contains(events, "failed liveness probe") {
		t.Errorf("the kubelet has killed the pod:\n%s", events)
	}
}

func addFilesAndNames(t *testing.T) {
	sh(t, `echo '<svg xmlns="http://www.w3.org/2000/svg"/>' >logo.svg
		kubectl -n atoll create configmap atoll-files --from-file logo.svg
		kubectl -n atoll patch secret atoll -p "{\"stringData\": {\"token-secret\": \"$(./atoll-linux-amd64 secret)\"}}"`)
	editValues(t, printed(t, "node-url: https://$(NODE_NAME)"))
	upgrade(t, printed(t, "extraVolumes"))
	awaitMesh(t, 2)
	sh(t, "echo 'a long password' | "+printed(t, "user add"))
	await(t, "kubectl -n atoll exec atoll-1 -- /atoll user list", "ann")
	for _, pod := range []string{"atoll-0", "atoll-1"} {
		// Without a name that resolves to the node, doctor says that browsers cannot move to it.
		eventually(t, func() error {
			out, err := try(t.Context(), "kubectl -n atoll exec "+pod+" -- /atoll doctor")
			if err == nil && strings.Contains(out, "does not resolve") {
				err = fmt.Errorf("%s has no name of its own:\n%s", pod, out)
			}
			return err
		})
	}
	if out := sh(t, printed(t, "custom-columns")); !strings.Contains(out, machineName(machines[0])) {
		t.Errorf("the list of machines is %s", out)
	}
}

// replaceClaim gives a pod an empty volume, which the cluster fills again.
func replaceClaim(t *testing.T) {
	const volume = "kubectl -n atoll get pvc data-atoll-0 -o jsonpath='{.spec.volumeName}'"
	before := sh(t, volume)
	sh(t, printed(t, "delete pvc"))
	awaitMesh(t, 2)
	if sh(t, volume) == before {
		t.Errorf("the pod still has the volume %s", before)
	}
	await(t, "kubectl -n atoll exec atoll-0 -- /atoll user list", "ann")
}

func applyManifests(t *testing.T) {
	createNamespace(t)
	sh(t, "mkdir deploy; cp -r "+source(t, "deploy/kubernetes")+" deploy; sed -i 's|image: .*|image: "+newImage+"|' deploy/kubernetes/nodes.yaml")
	sh(t, printed(t, "apply -k"))
	awaitRollout(t, "atoll")
	awaitMesh(t, 2)
}
