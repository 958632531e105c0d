// SPDX-License-Identifier: Apache-2.0

//go:build slow

package kubernetes

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os/exec"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/yaml"

	"github.com/etcdops/etcdops/tools/lab"
	"github.com/etcdops/etcdops/tools/lab/stack"
)

// floodRunbook holds the shell commands from docs/operations/stop-a-flood.md.
type floodRunbook struct {
	chooseEvents  string
	chooseReports string
	write         string
	apply         string
	remove        string

	dir        string
	kubectl    string      // definition of a shell function that stands in for kubectl
	sawNoSpace atomic.Bool // a kubectl call has failed because the database is full
}

// newFloodRunbook reads the commands from the runbook. The commands run against a fake kubectl that
// supports only `apply -f` and `delete -f`.
func newFloodRunbook(t *testing.T, a *apiServer) *floodRunbook {
	t.Helper()
	rest := string(read(t, filepath.Join(root, "docs", "operations", "stop-a-flood.md")))

	r := &floodRunbook{dir: t.TempDir()}
	for _, block := range []*string{&r.chooseEvents, &r.chooseReports, &r.write, &r.apply, &r.remove} {
		_, rest, _ = strings.Cut(rest, "```sh\n")
		*block, rest, _ = strings.Cut(rest, "```")
		if *block == "" {
			t.Fatal("the runbook has too few commands")
		}
	}

	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, request *http.Request) {
		file, err := io.ReadAll(request.Body)
		for _, document := range documents(t, file) {
			switch request.URL.Path {
			case "/apply-f":
				err = errors.Join(err, a.apply(t, document))
			case "/delete-f":
				err = errors.Join(err, a.remove(t, document))
			default:
				err = errors.New("unknown arguments")
			}
		}

		switch {
		case err == nil:
		case strings.Contains(err.Error(), "database space exceeded"):
			r.sawNoSpace.Store(true)
			w.WriteHeader(http.StatusInternalServerError)
		default: // respond with 200 to end the runbook's retry loop
			t.Errorf("kubectl %s: %v", request.URL.Path, err)
		}
	}))
	t.Cleanup(server.Close)

	r.kubectl = fmt.Sprintf(`kubectl() { curl -fsS --noproxy '*' --data-binary "@$3" "%s/$1$2"; }`, server.URL)
	return r
}

// run runs all commands in the same shell.
func (r *floodRunbook) run(t *testing.T, commands ...string) error {
	cmd := exec.CommandContext(t.Context(), "bash", "-euc", r.kubectl+"\n"+strings.Join(commands, "\n"))
	cmd.Dir = r.dir
	if output, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("%w: %s", err, output)
	}
	return nil
}

// remove is the equivalent of `kubectl delete` for one cluster-scoped document.
func (a *apiServer) remove(t *testing.T, document []byte) error {
	var object metav1.PartialObjectMetadata
	if err := yaml.Unmarshal(document, &object); err != nil {
		return err
	}

	kind, _ := meta.UnsafeGuessKindToResource(object.GroupVersionKind())
	request := a.RESTClient().Delete().AbsPath("apis", object.APIVersion, kind.Resource, object.Name)
	return request.Do(t.Context()).Error()
}

// creators returns, for each kind, a function that creates one object. Each object claims a creation
// time far in the future, which must not let it bypass a policy that has yet to expire.
func (a *apiServer) creators(t *testing.T, namespace string) map[string]func() error {
	const future = `creationTimestamp: "2200-01-01T00:00:00Z"`
	post := func(api, resource, fields string) func() error {
		body := fmt.Appendf(nil, "{metadata: {generateName: flood-, %s}, %s}", future, fields)
		return func() error {
			request := a.RESTClient().Post().AbsPath(api, "namespaces", namespace, resource)
			return request.SetHeader("Content-Type", "application/yaml").Body(body).Do(t.Context()).Error()
		}
	}

	pod := "{kind: Pod, name: web, namespace: " + namespace + "}"
	return map[string]func() error{
		"ConfigMap":    post("api/v1", "configmaps", "data: {}"),
		"PolicyReport": post("apis/wgpolicyk8s.io/v1", "policyreports", "apiVersion: wgpolicyk8s.io/v1, kind: PolicyReport"),
		"Event":        post("api/v1", "events", "involvedObject: "+pod+", message: "+strings.Repeat("x", 7000)),
		"Event of events.k8s.io": post("apis/events.k8s.io/v1", "events", "regarding: "+pod+
			`, eventTime: "2026-01-01T00:00:00.000000Z", type: Normal, action: Pull, reason: Pulled`+
			`, reportingController: test, reportingInstance: test`),
		"Event by server-side apply": func() error {
			const event = "{apiVersion: v1, kind: Event, metadata: {name: e%d, namespace: %s, %s}, involvedObject: %s}"
			return a.apply(t, fmt.Appendf(nil, event, time.Now().UnixNano(), namespace, future, pod))
		},
	}
}

// rejectedUntil parses the policy's expiry time from the result of a rejected request. It returns an
// error if the policy did not reject the request.
func rejectedUntil(result error) (time.Time, error) {
	if !apierrors.IsForbidden(result) {
		return time.Time{}, errors.Join(errors.New("the policy did not reject the object"), result)
	}

	_, end, _ := strings.Cut(result.Error(), "rejected until ")
	return time.Parse(time.RFC3339, end)
}

// awaitRejection creates objects until the policy rejects a request. It returns the policy's expiry time.
func awaitRejection(t *testing.T, create func() error) (end time.Time) {
	t.Helper()
	must(t, stack.Await(t.Context(), time.Minute, "the flood stops", func() (err error) {
		end, err = rejectedUntil(create())
		return err
	}))
	return end
}

// expectOnlyRejected checks that the policy rejects only the kinds whose names start with prefix, and
// only in the shop namespace.
func (a *apiServer) expectOnlyRejected(t *testing.T, prefix string) {
	t.Helper()
	for _, namespace := range []string{"shop", "other"} {
		for kind, create := range a.creators(t, namespace) {
			err := create()
			if namespace == "shop" && strings.HasPrefix(kind, prefix) {
				_, err = rejectedUntil(err)
			}
			if err != nil {
				t.Errorf("%s in %s: %v", kind, namespace, err)
			}
		}
	}
}

const policyReports = `apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: policyreports.wgpolicyk8s.io}
spec:
  group: wgpolicyk8s.io
  scope: Namespaced
  names: {kind: PolicyReport, plural: policyreports}
  versions: [{name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object}}}]
`

// TestAPIServerStopFlood follows the handbook for a custom resource and then for Events.
func TestAPIServerStopFlood(t *testing.T) {
	a := newAPIServer(t, newWorld(t, lab.Options{Members: 1}))
	r := newFloodRunbook(t, a)
	a.createNamespace(t, "shop")
	a.createNamespace(t, "other")
	create := a.creators(t, "shop")

	must(t, a.apply(t, []byte(policyReports)))
	must(t, stack.Await(t.Context(), time.Minute, "the custom resource is served", create["PolicyReport"]))
	must(t, r.run(t, r.chooseEvents, r.chooseReports, r.write, r.apply))
	awaitRejection(t, create["PolicyReport"])
	a.expectOnlyRejected(t, "PolicyReport")

	must(t, r.run(t, r.remove))
	must(t, stack.Await(t.Context(), time.Minute, "the deleted policy no longer applies", create["PolicyReport"]))

	begin := time.Now().Truncate(time.Second)
	must(t, r.run(t, r.chooseEvents, r.write, r.apply))
	end := awaitRejection(t, create["Event"])
	if end.Sub(begin) < time.Hour || time.Until(end) > time.Hour {
		t.Errorf("a policy created at %s expires at %s, want one hour later", begin, end)
	}
	a.expectOnlyRejected(t, "Event")

	// Existing objects can still be changed and deleted.
	events := a.CoreV1().Events("shop")
	list, err := events.List(t.Context(), metav1.ListOptions{})
	must(t, err)
	old := &list.Items[0]
	old.Labels = map[string]string{"changed": "yes"}
	_, err = events.Update(t.Context(), old, metav1.UpdateOptions{})
	must(t, err, events.Delete(t.Context(), old.Name, metav1.DeleteOptions{}))

	// Shorten the policy to see it expire. It must reject every request before its expiry time and none
	// afterward.
	must(t, r.run(t, r.chooseEvents, "seconds=30", r.write, r.apply))
	must(t, stack.Await(t.Context(), 2*time.Minute, "the policy expires", func() error {
		sent := time.Now()
		result := create["Event"]()
		if result == nil {
			return nil
		}

		end, err = rejectedUntil(result)
		if err != nil || sent.After(end) {
			t.Errorf("the request sent at %s failed unexpectedly: %v", sent, result)
		}
		return result
	}))

	if time.Now().Before(end) {
		t.Errorf("the policy expired %s early", time.Until(end))
	}
	t.Logf("the first Event was accepted %s after the policy expired", time.Since(end))
	a.expectOnlyRejected(t, "nothing") // no kind has this prefix
}

// TestAPIServerStopFloodNoSpace starts applying the policy while the NOSPACE alarm is active. The
// flood continues during the recovery and must not fill the database again.
func TestAPIServerStopFloodNoSpace(t *testing.T) {
	cluster := newWorld(t, lab.Options{Version: "3.6.16", QuotaBytes: 48 << 20})
	server := newAPIServer(t, cluster)
	release := install(t, cluster)
	runbook := newFloodRunbook(t, server)
	server.createNamespace(t, "shop")
	create := server.creators(t, "shop")
	awaitNoSpace(t, create["Event"])

	var background errgroup.Group
	t.Cleanup(func() { _ = background.Wait() })

	// The runbook retries until etcd accepts the admission policy.
	background.Go(func() error { return runbook.run(t, runbook.chooseEvents, runbook.write, runbook.apply) })

	// Keep creating Events until the policy rejects them.
	background.Go(func() error {
		return stack.Await(t.Context(), 5*time.Minute, "the flood stops", func() error {
			err := create["Event"]()
			for err == nil {
				err = create["Event"]()
				time.Sleep(10 * time.Millisecond) // limits the rate on fast hosts
			}
			_, err = rejectedUntil(err)
			return err
		})
	})

	must(t, stack.Await(t.Context(), time.Minute, "etcd rejects the policy", func() error {
		if !runbook.sawNoSpace.Load() {
			return errors.New("kubectl has not run into the NOSPACE alarm yet")
		}
		return nil
	}))

	release.recoverSpace()
	must(t, background.Wait())
	must(t, create["ConfigMap"]())
}
