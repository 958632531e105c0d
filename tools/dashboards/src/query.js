// SPDX-License-Identifier: Apache-2.0
// Stands in for Grafana's Prometheus data source. A view is { prometheus, from, to, variables },
// with times in Unix seconds.

/** The scrape interval in seconds that Grafana assumes for a query without a minimum step. */
const defaultScrapeInterval = 15;

function seconds(duration) {
  return parseInt(duration, 10) * { s: 1, m: 60 }[duration.at(-1)];
}

/** Fills in variables. Like Grafana, it leaves unknown ones such as $1 alone. */
function fill(text, variables) {
  return text.replaceAll(/\$(\w+)/g, (all, name) => variables[name] ?? all);
}

async function ask(view, path, values) {
  const response = await fetch(`${view.prometheus}/api/v1/${path}`, { method: 'POST', body: new URLSearchParams(values) });
  const answer = await response.json();
  if (answer.status !== 'success') throw new Error(answer.error);
  return answer.data.result;
}

/** The values that a variable with query_result() offers. */
export async function choices(variable, view) {
  const [, expr] = variable.query.match(/^query_result\((.+)\)$/);
  const found = await ask(view, 'query', { query: fill(expr, timing(view).variables), time: view.to });

  const regex = new RegExp(variable.regex.slice(1, -1));
  const lines = found.map(({ metric, value }) => `{${Object.entries(metric).map(([name, text]) => `${name}="${text}"`)}} ${value[1]}`);
  return lines.flatMap((line) => line.match(regex)?.[1] ?? []).sort();
}

/** Returns the view with each unset variable set to "All" or to its first option. */
export async function withVariables(dashboard, view) {
  const result = { ...view, variables: { ...view.variables } };
  for (const variable of dashboard.templating.list.filter((v) => v.type === 'query')) {
    result.variables[variable.name] ??= variable.allValue ?? (await choices(variable, result))[0] ?? '';
  }
  return result;
}

function number(text) {
  return Number(text.replace('Inf', 'Infinity'));
}

function field(name, type, values) {
  return { name, type, values, config: {} };
}

/** Returns the step of a query, and the view's variables along with Grafana's own. */
function timing(view, panel = {}, target = {}) {
  const scrape = target.interval ? seconds(target.interval) : defaultScrapeInterval;
  const duration = view.to - view.from;
  const step = scrape * Math.ceil(duration / (panel.maxDataPoints ?? 500) / scrape);
  const builtIn = { __interval: `${step}s`, __range: `${duration}s`, __rate_interval: `${Math.max(4 * scrape, step + scrape)}s` };
  return { step, variables: { ...view.variables, ...builtIn } };
}

async function range(panel, target, view) {
  const { step, variables } = timing(view, panel, target);
  const times = Array.from({ length: Math.floor((view.to - view.from) / step) + 1 }, (_, i) => view.to - i * step).reverse();
  const found = await ask(view, 'query_range', { query: fill(target.expr, variables), start: times[0], end: view.to, step });

  return found.map(({ metric, values }) => {
    const known = new Map(values.map(([at, value]) => [at, number(value)]));
    const value = field('Value', 'number', times.map((at) => known.get(at) ?? null));
    value.labels = metric;
    value.config.displayNameFromDS = fill(target.legendFormat, variables).replaceAll(/{{(\w+)}}/g, (_, name) => metric[name] ?? '');
    return { refId: target.refId, length: times.length, fields: [field('Time', 'time', times.map((at) => at * 1000)), value] };
  });
}

async function instant(panel, target, view) {
  const found = await ask(view, 'query', { query: fill(target.expr, timing(view, panel, target).variables), time: view.to });
  const names = [...new Set(found.flatMap(({ metric }) => Object.keys(metric)))].sort();
  const fields = [
    field('Time', 'time', found.map(() => view.to * 1000)),
    ...names.map((name) => field(name, 'string', found.map(({ metric }) => metric[name] ?? ''))),
    field(panel.targets.length === 1 ? 'Value' : `Value #${target.refId}`, 'number', found.map(({ value }) => number(value[1]))),
  ];
  return [{ refId: target.refId, length: found.length, fields }];
}

/** Returns a panel's data frames. An instant query with no result produces an empty frame. */
export async function frames(panel, view) {
  const all = panel.targets.map((target) => (target.instant ? instant : range)(panel, target, view));
  return (await Promise.all(all)).flat();
}
