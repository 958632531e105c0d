// SPDX-License-Identifier: Apache-2.0
import { readFile } from 'node:fs/promises';

import { choices } from './query.js';

async function read(name) {
  return JSON.parse(await readFile(new URL(`../../../dashboards/etcdops-${name}.json`, import.meta.url)));
}

/** Returns a view of the most recent data in Prometheus. */
export function recent(prometheus, seconds) {
  const to = Math.floor(Date.now() / 1000);
  return { prometheus, from: to - seconds, to, variables: {} };
}

/** Lists every dashboard, and the details dashboard once per cluster, as { name, dashboard, variables }. */
export async function pages(view) {
  const details = await read('details');
  const clusters = await choices(details.templating.list.find((v) => v.name === 'cluster'), view);
  return [
    { name: 'overview', dashboard: await read('overview'), variables: {} },
    { name: 'remediation', dashboard: await read('remediation'), variables: {} },
    ...clusters.map((cluster) => ({ name: `details-${cluster.replaceAll('/', '-')}`, dashboard: details, variables: { cluster } })),
  ];
}
