// SPDX-License-Identifier: Apache-2.0

package stack

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"time"

	"github.com/prometheus/common/model"
	"go.yaml.in/yaml/v3"
)

// promQLToken matches a string, a comment, a word (a name, number, or duration), or a single character.
var promQLToken = regexp.MustCompile(`(?s)"(?:\\.|[^"\\])*"|'(?:\\.|[^'\\])*'|` + "`[^`]*`" +
	`|#[^\n]*|[a-zA-Z_][\w:]*|[\w.]+|.`)

// ScaleRules rewrites a Prometheus rule file so that time passes faster by a factor of scale. It divides
// ranges, subquery steps, offsets, predict_linear's horizon, `for`, `keep_firing_for`, and group
// intervals by scale. Other numbers are unchanged, so rates and comparisons with time() remain in real
// seconds. It returns an error if rules is not valid YAML.
//
// Do not scale Prometheus's lookback delta. Series that disappear are marked stale immediately, so a
// shorter delta would only make series vanish when a busy host delays an evaluation.
func ScaleRules(rules string, scale float64) (string, error) {
	if scale == 1 {
		return rules, nil
	}

	var file yaml.Node
	if err := yaml.Unmarshal([]byte(rules), &file); err != nil {
		return "", fmt.Errorf("scale rules: %w", err)
	}
	scaleNode(&file, scale)

	scaled, err := yaml.Marshal(&file)
	return string(scaled), err
}

// ScaleRuleFiles applies ScaleRules in place to every *.yaml file in dir.
func ScaleRuleFiles(dir string, scale float64) error {
	files, err := filepath.Glob(filepath.Join(dir, "*.yaml"))
	if err != nil {
		return err
	}

	for _, file := range files {
		rules, err := os.ReadFile(file)
		if err != nil {
			return err
		}
		scaled, err := ScaleRules(string(rules), scale)
		if err != nil {
			return fmt.Errorf("%s: %w", file, err)
		}
		if err := os.WriteFile(file, []byte(scaled), 0o600); err != nil {
			return err
		}
	}
	return nil
}

// scaleNode scales the durations and expressions in a node of a rule file and in its descendants.
func scaleNode(node *yaml.Node, scale float64) {
	if node.Kind != yaml.MappingNode {
		for _, item := range node.Content {
			scaleNode(item, scale)
		}
		return
	}

	for i := 0; i < len(node.Content); i += 2 { // keys and values alternate
		value := node.Content[i+1]
		switch node.Content[i].Value {
		case "groups", "rules":
			scaleNode(value, scale)
		case "interval", "for", "keep_firing_for":
			value.Value = scaleDuration(value.Value, scale)
		case "expr":
			value.Value = scaleExpression(value.Value, scale)
		}
	}
}

// scaleExpression divides the durations in a PromQL expression by scale. predict_linear's horizon is a
// number of seconds, so predict_linear(v, t) becomes predict_linear(v, (t) / scale).
func scaleExpression(expr string, scale float64) string {
	var (
		scaled   strings.Builder
		previous string
		open     []string // the token before each bracket that is still open
	)
	for _, token := range promQLToken.FindAllString(expr, -1) {
		inPrediction := len(open) > 0 && open[len(open)-1] == "predict_linear"
		switch {
		case inPrediction && token == ",":
			scaled.WriteString(", (")
		case inPrediction && token == ")":
			fmt.Fprintf(&scaled, ") / %g)", scale)
		default:
			scaled.WriteString(scaleDuration(token, scale))
		}

		switch token {
		case "(", "{":
			open = append(open, previous)
		case ")", "}":
			open = open[:max(0, len(open)-1)]
		}
		previous = token
	}
	return scaled.String()
}

// scaleDuration divides a duration such as 3m30s by scale, with a minimum of 1ms. Other text is unchanged.
func scaleDuration(text string, scale float64) string {
	duration, err := model.ParseDuration(text)
	if err != nil || duration == 0 {
		return text
	}

	scaled := time.Duration(float64(duration) / scale)
	return fmt.Sprintf("%dms", max(1, scaled.Milliseconds()))
}
