// SPDX-License-Identifier: Apache-2.0

package kubernetes_test

import (
	"fmt"
	"runtime"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"google.golang.org/protobuf/encoding/protowire"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/etcdops/etcdops/internal/kubernetes"
	"github.com/etcdops/etcdops/tools/lab/kubernetestest"
)

// nestedMessage returns protobuf in which each level holds the next level, followed by a byte that is not a tag.
func nestedMessage(levels int) []byte {
	var heads [][]byte
	size := 0
	for range levels {
		head := protowire.AppendVarint([]byte{0x0a}, uint64(size))
		heads = append(heads, head)
		size += len(head) + 1
	}

	slices.Reverse(heads)
	return append(slices.Concat(heads...), make([]byte, levels)...)
}

// joined formats each number below n, and joins the results with commas.
func joined(n int, format string) string {
	parts := make([]string, n)
	for i := range parts {
		parts[i] = fmt.Sprintf(format, i)
	}
	return strings.Join(parts, ",")
}

// customResource returns a custom resource whose only manager owns the given fields of spec.
func customResource(fields, spec string) []byte {
	const format = `{"metadata": {"name": "a", "managedFields": [{"manager": "m", "fieldsV1": {"f:spec": %s}}]}, "spec": %s}`
	return fmt.Appendf(nil, format, fields, spec)
}

// cost returns the CPU time that the process has used and the number of bytes that it has allocated.
func cost(t *testing.T) (time.Duration, uint64) {
	var usage syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &usage); err != nil {
		t.Fatal(err)
	}

	var memory runtime.MemStats
	runtime.ReadMemStats(&memory)
	return time.Duration(usage.Utime.Nano()), memory.TotalAlloc
}

// TestHostileValues attributes updates of values that fit into etcd but are built to be expensive. The bounds are
// generous enough for the race detector.
func TestHostileValues(t *testing.T) {
	const (
		maxCPU       = 10 * time.Second
		maxAllocated = 300 << 20
	)

	meta := metaWith(managedEntry("m", 0, `{"f:spec":{}}`))
	encodedMeta, err := (&metav1.PartialObjectMetadata{ObjectMeta: meta}).Marshal()
	if err != nil {
		t.Fatal(err)
	}
	emptyContainers := protowire.AppendBytes([]byte{0x12}, slices.Repeat([]byte{0x12, 0}, 300_000))
	hugePod, err := kubernetestest.Envelope("v1", "Pod", append(encodedMeta, emptyContainers...))
	if err != nil {
		t.Fatal(err)
	}

	var managers []metav1.ManagedFieldsEntry
	for i := range 100_000 {
		managers = append(managers, metav1.ManagedFieldsEntry{Manager: fmt.Sprint(i)})
	}
	owned := meta
	owned.OwnerReferences = make([]metav1.OwnerReference, 150_000)
	nested := map[string][]byte{"a": nestedMessage(500_000)}

	for name, value := range map[string][]byte{
		"nested protobuf":  encode(t, "v1", "ConfigMap", &corev1.ConfigMap{ObjectMeta: meta, BinaryData: nested}),
		"many managers":    encode(t, "v1", "ConfigMap", &corev1.ConfigMap{ObjectMeta: metaWith(managers...)}),
		"many owners":      encode(t, "v1", "ConfigMap", &corev1.ConfigMap{ObjectMeta: owned}),
		"empty containers": hugePod,
		"deep JSON": customResource(
			strings.Repeat(`{"f:a":`, 9000)+"{}"+strings.Repeat("}", 9000),
			strings.Repeat(`{"a":`, 9000)+"1"+strings.Repeat("}", 9000)),
		"long list": customResource(
			"{"+joined(20_000, `"k:{\"a\":%d}":{}`)+"}",
			"["+joined(20_000, `{"a":%d}`)+"]"),
		"many selectors for one large element": customResource(
			"{"+joined(5000, `"k:{\"a\":0e%d}":{}`)+"}",
			`[{"a":0.0,"b":[`+joined(50_000, "%d")+"]}]"),
		"one long selector": customResource(
			`{"k:{`+joined(30_000, `\"%d\":null`)+`}":{}}`,
			"["+strings.Repeat("1,", 100_000)+"1]"),
		"larger than an API server allows": customResource("{}", "["+strings.Repeat("{},", 2<<20)+"{}]"),
	} {
		cpuBefore, allocatedBefore := cost(t)
		w := kubernetes.AttributeWrite(kubernetes.Change{Previous: value, Value: value})
		cpu, allocated := cost(t)
		cpu -= cpuBefore
		allocated -= allocatedBefore

		t.Logf("%s: %d KiB, %s, allocated %d MiB, %+v", name, len(value)>>10, cpu, allocated>>20, w)
		if cpu > maxCPU || allocated > maxAllocated || w.Writer != "" {
			t.Errorf("%s: too expensive, or attributed to a writer", name)
		}
	}
}

// TestLargeConfigMap verifies that the limits do not hide a client that rewrites a large value within one second.
func TestLargeConfigMap(t *testing.T) {
	version := func(letter string) []byte {
		return encode(t, "v1", "ConfigMap", &corev1.ConfigMap{
			ObjectMeta: metaWith(managedEntry("helm", 0, `{"f:data":{"f:a":{}}}`)),
			Data:       map[string]string{"a": strings.Repeat(letter, 1<<20)},
		})
	}

	w := kubernetes.AttributeWrite(kubernetes.Change{Previous: version("a"), Value: version("b")})
	if w != (kubernetes.Write{Writer: "helm"}) {
		t.Errorf("got %+v, want a change by helm", w)
	}
}
