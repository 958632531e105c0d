// SPDX-License-Identifier: Apache-2.0

// Package metric provides a type for defining metrics. The same definitions are used to create series at run
// time and to generate docs/metrics.md.
package metric

import "github.com/prometheus/client_golang/prometheus"

// Type is the Prometheus type of a metric.
type Type string

// The metric types in use.
const (
	Counter Type = "counter"
	Gauge   Type = "gauge"
)

// Definition describes a metric. It holds no values and must not be modified, so it can be a
// package-level variable.
type Definition struct {
	Type   Type
	Name   string // including the namespace
	Help   string
	Labels []string

	desc *prometheus.Desc
}

// Define returns the definition of a metric with the given label names.
func Define(metricType Type, name, help string, labels ...string) *Definition {
	return &Definition{
		Type:   metricType,
		Name:   name,
		Help:   help,
		Labels: labels,
		desc:   prometheus.NewDesc(name, help, labels, nil),
	}
}

// Desc returns the metric's descriptor.
func (d *Definition) Desc() *prometheus.Desc { return d.desc }

// Sample returns a constant sample of a gauge or counter. The label values must be in the same order as
// d.Labels. Like prometheus.MustNewConstMetric, Sample panics if the number of label values is wrong or if a
// label value is not valid UTF-8.
func (d *Definition) Sample(value float64, labelValues ...string) prometheus.Metric {
	valueType := prometheus.GaugeValue
	if d.Type == Counter {
		valueType = prometheus.CounterValue
	}
	return prometheus.MustNewConstMetric(d.desc, valueType, value, labelValues...)
}

// NewGauge returns a gauge for a definition without labels.
func (d *Definition) NewGauge() prometheus.Gauge {
	return prometheus.NewGauge(prometheus.GaugeOpts{Name: d.Name, Help: d.Help})
}

// NewGaugeVec returns an empty gauge vector with d's labels.
func (d *Definition) NewGaugeVec() *prometheus.GaugeVec {
	return prometheus.NewGaugeVec(prometheus.GaugeOpts{Name: d.Name, Help: d.Help}, d.Labels)
}

// NewCounterVec returns an empty counter vector with d's labels.
func (d *Definition) NewCounterVec() *prometheus.CounterVec {
	return prometheus.NewCounterVec(prometheus.CounterOpts{Name: d.Name, Help: d.Help}, d.Labels)
}

// Bool converts a boolean to a sample value: 1 for true and 0 for false.
func Bool(value bool) float64 {
	if value {
		return 1
	}
	return 0
}
