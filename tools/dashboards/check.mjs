// SPDX-License-Identifier: Apache-2.0
// Runs every panel through each major version of @grafana/data, using data from a live Prometheus:
//   node check.mjs PROMETHEUS_URL CLUSTER...
// The overview must list exactly these clusters, in this order.
import assert from 'node:assert/strict';
import { createRequire } from 'node:module';
import { JSDOM } from 'jsdom';

import { styled } from './src/fields.js';
import { pages, recent } from './src/pages.js';
import { frames, withVariables } from './src/query.js';

const libraries = ['grafana-data-10', 'grafana-data-11', 'grafana-data-12', '@grafana/data'];
const [prometheus, ...clusters] = process.argv.slice(2);

/** Checks the names of color modes, units, matchers and reducers, even in panels without data. */
function checkNames(grafana, panel) {
  const { defaults, overrides } = panel.fieldConfig;
  const configs = [defaults, ...overrides.map((o) => Object.fromEntries(o.properties.map((p) => [p.id, p.value])))];
  for (const { color, unit } of configs) {
    assert(!color || grafana.fieldColorModeRegistry.getIfExists(color.mode), `unknown color mode ${color?.mode}`);
    assert(!unit || grafana.getValueFormatterIndex()[unit], `unknown unit ${unit}`);
  }
  for (const { matcher } of overrides) grafana.getFieldMatcher(matcher);

  if (panel.type === 'timeseries') {
    const { calcs, sortBy } = panel.options.legend;
    assert(calcs.some((id) => grafana.fieldReducers.get(id).name === sortBy), `the legend has no column ${sortBy}`);
  }
}

function assertDistinct(values, what) {
  assert.deepEqual(values, [...new Set(values)], `equal ${what}: ${values}`);
}

function checkGraph(grafana, panel, data, theme) {
  const series = data.map((frame) => frame.fields[1]);
  const legends = series.map((field) => field.config.displayNameFromDS);
  assertDistinct(legends, 'legends');
  for (const legend of legends) assert.doesNotMatch(legend, /__|^\s*$/);

  const automatic = series.filter((field) => field.config.color.mode !== 'fixed');
  assertDistinct(automatic.map((field) => grafana.getFieldSeriesColor(field, theme).color), 'colors');
}

function checkTable(grafana, panel, data) {
  assert.equal(data.length, 1, 'the queries are not joined');
  const [frame] = data;
  const titles = frame.fields.map((field) => grafana.getFieldDisplayName(field, frame));
  const declared = panel.fieldConfig.overrides.map((o) => o.matcher.options);
  assert.deepEqual(titles, declared.filter((title) => titles.includes(title)));

  const [names, states] = frame.fields;
  if (panel.title === 'Members') checkMembers(frame.fields);
  if (panel.title === 'Clusters') {
    assert.deepEqual([...names.values], clusters);
    assert.match(names.getLinks({ valueRowIndex: 0 })[0].href, /^\/grafana\/d\/etcdops-details\?/);
    checkStates(states);
  }
}

/** Each of the three members has one row, and none is green while an alarm is active. */
function checkMembers([names, health, ...others]) {
  assertDistinct([...names.values], 'members');
  assert.equal(names.values.length, 3);

  const alarms = others.find((field) => field.state.displayName === 'Alarm')?.values ?? [];
  if (!alarms.some((value) => value > 0)) return;
  for (const value of health.values) assert.notEqual(health.display(value).color, health.display(1).color, 'a member is green during an alarm');
}

/** Only "healthy" may be green, and a missing value must never appear as healthy. */
function checkStates(field) {
  const healthy = field.display(0);
  assert.equal(healthy.text, 'healthy');

  for (const value of [null, undefined, NaN, 1, 2, 3, 4, 5]) {
    assert.notEqual(field.display(value).color, healthy.color, `the status ${value} is green`);
  }
}

function checkTimeline(grafana, panel, data) {
  for (const { fields: [, field] } of data) {
    for (const value of field.values.filter((v) => v !== null)) assert.match(field.display(value).text, /^[a-z ]+$/);
  }
}

function checkStat(grafana, panel, [frame]) {
  assert.equal(frame.length, 1, 'more than one value');
  if (panel.title === 'Status') checkStates(frame.fields.at(-1));
}

const checks = { timeseries: checkGraph, table: checkTable, 'state-timeline': checkTimeline, stat: checkStat };

async function checkPanel(grafana, panel, all) {
  checkNames(grafana, panel);
  const filled = all.filter((frame) => frame.length > 0);
  if (filled.length === 0) return;

  // The panel must work whether or not the data source returns empty results.
  const theme = grafana.createTheme();
  for (const data of [all, filled]) checks[panel.type](grafana, panel, await styled(grafana, panel, data, theme), theme);
}

const cases = [];
const now = recent(prometheus, 900);
for (const { name, dashboard, variables } of await pages(now)) {
  const view = await withVariables(dashboard, { ...now, variables });
  for (const panel of dashboard.panels.flatMap((p) => p.panels ?? [p])) {
    cases.push({ name: `${name}: ${panel.title}`, panel, data: await frames(panel, view) });
  }
}
assert(cases.find((c) => c.name === 'overview: Clusters').data[0].length > 0, 'the overview is empty');

// The libraries expect a browser.
globalThis.window = new JSDOM('', { url: 'http://localhost/grafana/' }).window;
for (const name of ['document', 'navigator', 'localStorage']) globalThis[name] ??= window[name];

const require = createRequire(import.meta.url);
for (const library of libraries) {
  const grafana = require(library);
  const { version } = require(`./node_modules/${library}/package.json`);
  grafana.locationUtil.initialize({ config: { appSubUrl: '/grafana' }, getTimeRangeForUrl: () => ({}), getVariablesUrlParams: () => ({}) });

  let failures = 0;
  for (const { name, panel, data } of cases) {
    await checkPanel(grafana, panel, data).catch((error) => {
      console.error(`${version}: ${name}: ${error.message}`);
      failures++;
      process.exitCode = 1;
    });
  }
  console.log(`@grafana/data ${version}: ${cases.length} panels, ${failures} failures`);
}
