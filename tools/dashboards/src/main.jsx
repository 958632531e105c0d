// SPDX-License-Identifier: Apache-2.0
// Renders one dashboard with Grafana's components and all rows expanded: ?dashboard=UID&from=&to=&cluster=.
import * as grafana from '@grafana/data';
import { BigValue, GlobalStyles, PanelChrome, Table, TimeSeries } from '@grafana/ui';
import { createRoot } from 'react-dom/client';
import { MemoryRouter } from 'react-router-dom';

import { styled } from './fields.js';
import { frames, withVariables } from './query.js';

const asked = new URLSearchParams(location.search);
const theme = grafana.createTheme({ colors: { mode: asked.get('theme') ?? 'dark' } });

// The dimensions of Grafana's grid and of the toolbars above the panels, in pixels.
const gap = 8;
const cell = 30;
const header = 128;

function Stat({ panel, width, height }) {
  const field = panel.data[0].fields.at(-1);
  const value = field.display(field.values[0] ?? null);
  return <BigValue theme={theme} value={value} width={width} height={height} {...panel.options} />;
}

function Nothing({ panel, height }) {
  return <div style={{ color: theme.colors.text.secondary, height, display: 'grid', placeItems: 'center' }}>{panel.fieldConfig.defaults.noValue}</div>;
}

function Graph({ panel, view, width, height }) {
  const range = { from: grafana.dateTime(view.from * 1000), to: grafana.dateTime(view.to * 1000), raw: { from: '', to: '' } };
  return <TimeSeries frames={panel.data} structureRev={1} width={width} height={height} timeRange={range} timeZone="utc" legend={panel.options.legend} options={{}} />;
}

function Rows({ panel, width, height }) {
  return <Table data={panel.data[0]} width={width} height={height} cellHeight={panel.options.cellHeight} />;
}

function Band({ field }) {
  const starts = field.values.flatMap((value, i) => (value === field.values[i - 1] ? [] : [i]));
  return starts.map((start, i) => {
    const { text, color } = field.values[start] === null ? {} : field.display(field.values[start]);
    const length = (starts[i + 1] ?? field.values.length) - start;
    return <div key={start} style={{ flex: `${length} 0 0`, overflow: 'hidden', alignContent: 'center', textIndent: 4, color: 'white', background: color }}>{text}</div>;
  });
}

// @grafana/ui has no state timeline. This substitute only takes its text and colors from Grafana.
function Timeline({ panel, height }) {
  return (
    <div style={{ height, display: 'grid', gridTemplateColumns: 'auto 1fr', gap: '3px 8px', fontSize: 12 }}>
      {panel.data.flatMap(({ fields: [, field] }, i) => [
        <div key={`name ${i}`} style={{ alignSelf: 'center' }}>{field.config.displayNameFromDS}</div>,
        <div key={`band ${i}`} style={{ display: 'flex' }}><Band field={field} /></div>,
      ])}
    </div>
  );
}

const kinds = { stat: Stat, timeseries: Graph, table: Rows, 'state-timeline': Timeline };

function Panel({ panel, view }) {
  const { x, w, h } = panel.gridPos;
  const place = { gridColumn: `${x + 1} / span ${w}`, gridRow: `span ${h}` };
  if (panel.type === 'row') return <h5 style={{ ...place, margin: 0, lineHeight: `${cell}px` }}>{panel.title}</h5>;

  const empty = panel.data.every((frame) => frame.length === 0);
  const Kind = panel.error || (empty && panel.type !== 'stat') ? Nothing : kinds[panel.type];
  return (
    <div style={place} data-panel={panel.title} data-error={panel.error} data-empty={empty}>
      <PanelChrome title={panel.title} width={(w * (innerWidth - gap)) / 24 - gap} height={h * (cell + gap) - gap} statusMessage={panel.error}>
        {(width, height) => <Kind panel={panel} view={view} width={width} height={height} />}
      </PanelChrome>
    </div>
  );
}

function Dashboard({ title, panels, view }) {
  return (
    <main style={{ margin: `0 ${gap}px` }}>
      <header style={{ height: header, alignContent: 'center' }}>
        <h2>{title}</h2>
        Cluster: {view.variables.cluster ?? 'All'}
      </header>
      <div style={{ display: 'grid', gridTemplateColumns: 'repeat(24, minmax(0, 1fr))', gridAutoRows: cell, gap }}>
        {panels.map((panel) => <Panel key={panel.id} panel={panel} view={view} />)}
      </div>
    </main>
  );
}

async function withData(panel, view) {
  if (panel.type === 'row') return panel;
  try {
    return { ...panel, data: await styled(grafana, panel, await frames(panel, view), theme) };
  } catch (error) {
    return { ...panel, data: [], error: String(error) };
  }
}

const dashboard = await (await fetch(`/${asked.get('dashboard')}.json`)).json();
const view = await withVariables(dashboard, {
  prometheus: '/prom',
  from: Number(asked.get('from')),
  to: Number(asked.get('to')),
  variables: { cluster: asked.get('cluster') },
});
const panels = await Promise.all(dashboard.panels.flatMap((p) => [p, ...(p.panels ?? [])]).map((p) => withData(p, view)));

createRoot(document.getElementById('root')).render(
  <MemoryRouter>
    <grafana.ThemeContext.Provider value={theme}>
      <GlobalStyles />
      <Dashboard title={dashboard.title} panels={panels} view={view} />
    </grafana.ThemeContext.Provider>
  </MemoryRouter>,
);
