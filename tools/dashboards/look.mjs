// SPDX-License-Identifier: Apache-2.0
// Renders every dashboard: node look.mjs PROMETHEUS_URL DIRECTORY [SECONDS]
// NAME.png is the first screen, NAME.txt is its text, and NAME-all.png shows all rows.
import { mkdir, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { launch } from 'puppeteer-core';
import { preview } from 'vite';

import { pages, recent } from './src/pages.js';

const screen = { width: 1440, height: 900 };
const timeout = 300_000; // milliseconds, for a busy host

// Runs in the browser. Text that is scrolled out of its panel or the screen does not count.
function describe(panels) {
  const visibleText = (node) => {
    if (node.nodeType !== Node.TEXT_NODE) return [...node.childNodes].flatMap(visibleText);

    const range = document.createRange();
    range.selectNode(node);
    const box = range.getBoundingClientRect();
    const onTop = document.elementFromPoint(box.x + box.width / 2, box.y + box.height / 2);
    return node.parentElement.contains(onTop) ? [node.data.trim()] : [];
  };
  return panels.map((panel) => ({ ...panel.dataset, text: visibleText(panel).slice(1).join(' ').replaceAll(/ +/g, ' ') }));
}

async function draw(tab, url, file) {
  await tab.setViewport(screen);
  await tab.goto(url);
  await tab.waitForSelector('main');
  await tab.waitForNetworkIdle();
  await tab.screenshot({ path: `${file}.png` });

  const panels = await tab.$$eval('[data-panel]', describe);
  await writeFile(`${file}.txt`, panels.filter((p) => p.text).map((p) => `${p.panel}: ${p.text}\n`));

  await tab.setViewport({ ...screen, height: await tab.$eval('main', (main) => main.offsetHeight) });
  await tab.screenshot({ path: `${file}-all.png` });
  return panels;
}

function fail(message) {
  console.error(message);
  process.exitCode = 1;
}

const [prometheus, directory, seconds = '1800'] = process.argv.slice(2);
if (!directory) {
  console.error('usage: node look.mjs PROMETHEUS_URL DIRECTORY [SECONDS]');
  process.exit(2);
}

const view = recent(prometheus, Number(seconds));
const all = await pages(view).catch((error) => {
  console.error(`cannot query ${prometheus}: ${error.cause?.message ?? error.message}`);
  process.exit(1);
});
await mkdir(directory, { recursive: true });

const server = await preview({
  root: import.meta.dirname,
  preview: { port: 0, proxy: { '/prom': { target: prometheus, rewrite: (p) => p.replace(/^\/prom/, '') } } },
});
const browser = await launch({ executablePath: process.env.CHROMIUM ?? '/usr/bin/chromium', args: ['--no-sandbox', '--force-color-profile=srgb'], timeout });
try {
  const tab = await browser.newPage();
  tab.setDefaultTimeout(timeout);
  tab.on('pageerror', (error) => fail(error.message));

  for (const { name, dashboard, variables } of all) {
    const query = new URLSearchParams({ dashboard: dashboard.uid, from: view.from, to: view.to, theme: process.env.THEME ?? 'dark', ...variables });
    const panels = await draw(tab, `${server.resolvedUrls.local[0]}?${query}`, path.join(directory, name));
    for (const p of panels.filter((p) => p.error)) fail(`${name}: ${p.panel}: ${p.error}`);

    const empty = panels.filter((p) => p.empty === 'true').map((p) => p.panel);
    console.log(`${name}: ${panels.length} panels; empty: ${empty.join(', ') || 'none'}`);
  }
} finally {
  await browser.close();
  await server.close();
}
