// SPDX-License-Identifier: Apache-2.0

package kubernetes

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"

	"github.com/etcdops/etcdops/tools/lab"
	"github.com/etcdops/etcdops/tools/lab/pki"
	"github.com/etcdops/etcdops/tools/lab/stack"
)

// world is a Kubernetes cluster before the chart is installed. It has an etcd cluster with one member
// per node, as well as the Secrets that the examples expect.
type world struct {
	lab     *lab.Lab
	metrics []string                     // the address that replaces 127.0.0.1:2381 on each node
	secrets map[string]map[string][]byte // by name and key
}

func newWorld(t testing.TB, options lab.Options) *world {
	t.Helper()
	l, err := lab.Start(t.Context(), options)
	must(t, err)
	t.Cleanup(func() { must(t, l.Close()) })

	ca := read(t, l.CAFile())
	cert := read(t, l.ClientCert())
	key := read(t, l.ClientKey())
	w := &world{lab: l, secrets: map[string]map[string][]byte{
		"etcdops-client":            {"tls.crt": cert, "tls.key": key},
		"etcdops-fleet-credentials": {"staging-ca.crt": ca, "staging.crt": cert, "staging.key": key},
		"etcd-backups": {
			"objstore.yml": []byte("{type: S3, config: {bucket: etcd, endpoint: '127.0.0.1:1'}}"),
			"age.key":      []byte("# only read to decrypt a backup"),
		},
	}}

	// Generate the remaining Secrets the way the installation guide does for GitOps.
	rendered := target{}.helm(t, "remediator.enabled=true,nodeAddresses={10.0.0.1}")
	for name, secret := range decode(t, rendered.manifests).secrets {
		w.secrets[name] = secret.Data
	}
	return w
}

// secret returns a Secret's data. The installation's Secrets take precedence over the world's.
func (w *world) secret(o *objects, name string) map[string][]byte {
	if secret := o.secrets[name]; secret != nil {
		return secret.Data
	}
	return w.secrets[name]
}

// kubeadmFile returns the contents of a file that kubeadm writes on a node. Node i runs member i.
func (w *world) kubeadmFile(t testing.TB, node int, name string) []byte {
	t.Helper()
	switch filepath.Base(name) {
	case "etcd.yaml":
		return []byte("spec: {containers: [{command: [etcd, --data-dir=/var/lib/etcd," +
			" --trusted-ca-file=/etc/kubernetes/pki/etcd/ca.crt," +
			" --advertise-client-urls=" + w.lab.Endpoints()[node] + "]}]}")
	case "ca.crt":
		return read(t, w.lab.CAFile())
	case "apiserver-etcd-client.crt":
		pair, err := w.lab.CA().Client(pki.Spec{CommonName: "kube-apiserver-etcd-client"})
		must(t, err)
		return pair.Cert
	case "healthcheck-client.crt":
		return read(t, w.lab.ClientCert())
	case "healthcheck-client.key":
		return read(t, w.lab.ClientKey())
	}

	t.Fatalf("the node has no file %s", name)
	return nil
}

// pod simulates a container on this host. Its volumes are subdirectories of dir. If the test runs as
// root, the process runs with the user and privileges from the manifest.
type pod struct {
	t       testing.TB
	world   *world
	objects *objects
	node    int
	dir     string
	spec    corev1.PodSpec

	annotations map[string]string
}

func newPod(t testing.TB, o *objects, name string, w *world, node int) *pod {
	t.Helper()
	dir, err := os.MkdirTemp("", "etcdops-pod-") //nolint:usetesting // other users cannot read t.TempDir
	must(t, err)
	t.Cleanup(func() { must(t, os.RemoveAll(dir)) })
	must(t, os.Chmod(dir, 0o755))

	p := &pod{
		t:           t,
		world:       w,
		objects:     o,
		node:        node,
		dir:         dir,
		spec:        o.pods[name].Spec,
		annotations: o.pods[name].Annotations,
	}

	for _, mount := range p.spec.Containers[0].VolumeMounts {
		for _, volume := range p.spec.Volumes {
			if volume.Name == mount.Name {
				p.mount(volume, filepath.Join(dir, mount.MountPath))
			}
		}
	}
	return p
}

func (p *pod) mount(volume corev1.Volume, path string) {
	p.t.Helper()
	if volume.HostPath != nil && *volume.HostPath.Type == corev1.HostPathFile {
		content := p.onHost(string(p.world.kubeadmFile(p.t, p.node, volume.HostPath.Path)))
		must(p.t, os.MkdirAll(filepath.Dir(path), 0o755), os.WriteFile(path, []byte(content), 0o600))
		return
	}

	must(p.t, os.MkdirAll(path, 0o755))
	switch {
	case volume.EmptyDir != nil:
		must(p.t, os.Chmod(path, 0o777))
	case volume.Secret != nil:
		p.writeSecret(path, volume.Secret.SecretName, volume.Secret.Items, *volume.Secret.DefaultMode)
	case volume.ConfigMap != nil:
		p.writeConfigMap(path, volume.ConfigMap.Name)
	case volume.DownwardAPI != nil:
		for _, item := range volume.DownwardAPI.Items {
			// The field path has the form metadata.annotations['NAME'].
			annotation := strings.Split(item.FieldRef.FieldPath, "'")[1]
			p.write(filepath.Join(path, item.Path), []byte(p.onHost(p.annotations[annotation])), 0o644)
		}
	case volume.Projected != nil:
		for _, source := range volume.Projected.Sources {
			if source.Secret != nil {
				p.writeSecret(path, source.Secret.Name, source.Secret.Items, *volume.Projected.DefaultMode)
			} else {
				p.writeConfigMap(path, source.ConfigMap.Name)
			}
		}
	}
}

func (p *pod) writeSecret(dir, name string, items []corev1.KeyToPath, mode int32) {
	p.t.Helper()
	data := p.world.secret(p.objects, name)
	if items == nil {
		for key := range data {
			items = append(items, corev1.KeyToPath{Key: key, Path: key})
		}
	}

	for _, item := range items {
		if data[item.Key] == nil {
			p.t.Fatalf("the %s Secret has no key %s", name, item.Key)
		}
		p.write(filepath.Join(dir, item.Path), data[item.Key], os.FileMode(mode))
	}
}

func (p *pod) writeConfigMap(dir, name string) {
	p.t.Helper()
	for key, text := range p.objects.configs[name].Data {
		p.write(filepath.Join(dir, key), []byte(p.onHost(text)), 0o644)
	}
}

// write writes a file to a volume. The file is owned by root and the pod's fsGroup.
func (p *pod) write(name string, content []byte, mode os.FileMode) {
	p.t.Helper()
	must(p.t, os.MkdirAll(filepath.Dir(name), 0o755), os.WriteFile(name, content, mode), os.Chmod(name, mode))
	if group := p.spec.SecurityContext.FSGroup; group != nil && os.Geteuid() == 0 {
		must(p.t, os.Chown(name, 0, int(*group)))
	}
}

// onHost replaces the container's volume paths and the etcd addresses with their equivalents on this host.
func (p *pod) onHost(text string) string {
	pairs := []string{"https://10.0.0.1:2379", p.world.lab.Endpoints()[0]}
	if p.world.metrics != nil {
		// A member's real port, such as 23815, may begin with the same digits.
		text = regexp.MustCompile(`127\.0\.0\.1:2381\b`).ReplaceAllString(text, p.world.metrics[p.node])
	}

	for _, mount := range p.spec.Containers[0].VolumeMounts {
		pairs = append(pairs, mount.MountPath, p.dir+mount.MountPath)
	}
	return strings.NewReplacer(pairs...).Replace(text)
}

// args returns the manifest's arguments, with paths and addresses adapted to this host and the listen
// address replaced by a free port.
func (p *pod) args() (args []string) {
	for _, arg := range p.spec.Containers[0].Args {
		if strings.HasPrefix(arg, "--web.listen-address=") {
			arg = "--web.listen-address=127.0.0.1:0"
		}
		args = append(args, p.onHost(arg))
	}
	return args
}

// command returns a command line that runs the image's binary the way the container runtime would.
func (p *pod) command(args ...string) []string {
	program := "etcd_exporter"
	if strings.Contains(p.spec.Containers[0].Image, "etcd_remediator") {
		program = "etcd_remediator"
	}
	args = append([]string{filepath.Join(programs, program)}, args...)
	if os.Geteuid() != 0 {
		return args
	}

	s := p.spec.SecurityContext
	groups := "--clear-groups"
	if s.FSGroup != nil {
		groups = fmt.Sprintf("--groups=%d", *s.FSGroup)
	}
	return append([]string{
		"setpriv",
		"--reuid=" + strconv.FormatInt(*s.RunAsUser, 10),
		"--regid=" + strconv.FormatInt(*s.RunAsGroup, 10),
		groups,
		"--bounding-set=-all",
		"--inh-caps=-all",
		"--no-new-privs",
	}, args...)
}

// start starts the process with the arguments from the manifest and returns its address.
func (p *pod) start() (address string) {
	p.t.Helper()
	args := p.command(p.args()...)
	program, err := stack.StartProgram(p.t.Context(), args[0], args[1:]...)
	must(p.t, err)

	p.t.Cleanup(func() {
		must(p.t, program.Stop())
		if text := program.Log(); p.t.Failed() {
			p.t.Logf("the log of %s ends with\n%s", p.spec.Containers[0].Name, text[max(0, len(text)-2000):])
		}
	})
	return strings.TrimPrefix(program.URL, "http://")
}

// TestConfiguration checks that the binaries accept the arguments and the configuration of every
// example without warnings.
func TestConfiguration(t *testing.T) {
	w := newWorld(t, lab.Options{Members: 1})
	for name, manifests := range examples(t) {
		o := decode(t, manifests)
		for workload := range o.pods {
			p := newPod(t, o, workload, w, 0)

			var args []string
			switch workload {
			case remediator:
				args = p.command("check-config", p.args()[1])
			case drill: // the drill uses the same file format as the exporter
				args = p.command(p.args()[0], "--config.check")
			case helmTest: // kingpin parses the other flags before it handles --help
				args = p.command(append(p.args(), "--help")...)
			default:
				args = p.command(append(p.args(), "--config.check")...)
			}

			// The only expected warnings are the remediator's, about the single-member test cluster.
			output, err := exec.CommandContext(t.Context(), args[0], args[1:]...).CombinedOutput()
			warnings := strings.Count(string(output), "warning: ")
			expected := strings.Count(string(output), " would be refused: ")
			if err != nil || warnings > expected {
				t.Errorf("%s: %q: %v\n%s", name, args, err, output)
			}
		}
	}
}
