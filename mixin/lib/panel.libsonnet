// Grafana panels as plain JSON. The hidden width and height fields give a panel's size on the
// 24-column grid. dashboard.libsonnet adds its position and ID.
function(config) {
  local panel = self,

  datasource:: { type: 'prometheus', uid: '${datasource}' },

  // The colors differ in lightness as well as hue, and every state is also shown as text.
  colors:: {
    good: '#009E73',
    notice: '#3274D9',
    warning: '#F2CC0C',
    degraded: '#FF780A',
    critical: '#E02F44',
    unknown: '#8E8E8E',
    none: 'transparent',
  },

  local steps(list) = { mode: 'absolute', steps: list },

  // Thresholds for a value where higher is worse.
  above(warning, critical=null, base=panel.colors.none):: steps(
    [{ value: null, color: base }, { value: warning, color: panel.colors.warning }]
    + if critical == null then [] else [{ value: critical, color: panel.colors.critical }]
  ),

  // Value mappings from a list of { value, text, color }.
  words(list):: [{
    type: 'value',
    options: {
      [std.toString(word.value)]: { text: word.text, color: std.get(word, 'color', panel.colors.none) }
      for word in list
    },
  }],

  local letter(i) = std.char(std.codepoint('A') + i),

  // A query is { expr, legend }. Grafana derives $__rate_interval from `interval`.
  local base(type, title, description, queries, width, height) = {
    local instant = type == 'stat' || type == 'table',
    width:: width,
    height:: height,
    type: type,
    title: title,
    description: description,
    datasource: panel.datasource,
    interval: config.dashboards.scrapeInterval,
    transparent: false,
    targets: std.mapWithIndex(function(i, query) {
      refId: letter(i),
      datasource: panel.datasource,
      expr: std.rstripChars(query.expr, '\n'),
      legendFormat: std.get(query, 'legend', title),
      format: if type == 'table' then 'table' else 'time_series',
      instant: instant,
      range: !instant,
      interval: config.dashboards.scrapeInterval,
    }, queries),
  },

  // A collapsed row. Grafana runs its queries only when the row is expanded.
  row(title, panels):: { width:: 24, height:: 1, type: 'row', title: title, collapsed: true, panels: panels },

  // A single value. In all panel types, `empty` is the text to show when there is no data.
  stat(title, description, expr, unit='none', decimals=0, thresholds=null, mappings=[], empty='unknown', width=4)::
    base('stat', title, description, [{ expr: expr }], width, 3) {
      fieldConfig: {
        defaults: {
          unit: unit,
          decimals: decimals,
          color: { mode: 'thresholds' },
          thresholds: if thresholds == null then steps([{ value: null, color: 'text' }]) else thresholds,
          mappings: mappings,
          noValue: empty,
        },
        overrides: [],
      },
      options: {
        colorMode: 'value',
        graphMode: 'none',
        justifyMode: 'center',
        orientation: 'auto',
        textMode: 'value',
        wideLayout: true,
        showPercentChange: false,
        percentChangeColorMode: 'standard',
        reduceOptions: { calcs: ['lastNotNull'], fields: '', values: false },
      },
    },

  // A time series graph with dashed threshold lines. The legend lists the worst value first.
  graph(title, description, queries, unit='short', decimals=null, thresholds=null, softMax=null, lowIsBad=false, empty='no data', width=12, height=6)::
    base('timeseries', title, description, queries, width, height) {
      fieldConfig: {
        defaults: {
          unit: unit,
          min: 0,
          color: { mode: config.dashboards.palette },
          noValue: empty,
          [if thresholds != null then 'thresholds']: thresholds,
          [if decimals != null then 'decimals']: decimals,
          custom: {
            drawStyle: 'line',
            lineWidth: 2,
            showPoints: 'never',
            [if softMax != null then 'axisSoftMax']: softMax,
            [if thresholds != null then 'thresholdsStyle']: { mode: 'dashed' },
          },
        },
        overrides: [],
      },
      options: {
        legend: { showLegend: true, displayMode: 'table', placement: 'right', calcs: ['lastNotNull'], sortBy: 'Last *', sortDesc: !lowIsBad },
        tooltip: { mode: 'multi', sort: 'desc' },
      },
    },

  // Add this to a graph to stack its series.
  stacked:: { fieldConfig+: { defaults+: { custom+: { fillOpacity: 70, stacking: { mode: 'normal', group: 'A' } } } } },

  // Add this to a graph of counts to draw bars. `colors` maps legend regular expressions to colors.
  bars(colors={}):: panel.stacked {
    maxDataPoints: 100,
    fieldConfig+: {
      defaults+: { decimals: 0, custom+: { drawStyle: 'bars' } },
      overrides: [
        {
          matcher: { id: 'byRegexp', options: pattern },
          properties: [{ id: 'color', value: { mode: 'fixed', fixedColor: colors[pattern] } }],
        }
        for pattern in std.objectFields(colors)
      ],
    },
    options+: { legend+: { calcs: ['sum'], sortBy: 'Total' } },
  },

  // A state timeline with one band per series.
  timeline(title, description, queries, mappings, empty='no data', width=12, height=6)::
    base('state-timeline', title, description, queries, width, height) {
      fieldConfig: {
        defaults: {
          unit: 'none',
          color: { mode: 'fixed', fixedColor: panel.colors.unknown },
          mappings: mappings,
          noValue: empty,
          custom: { fillOpacity: 100, lineWidth: 0 },
        },
        overrides: [],
      },
      options: {
        mergeValues: true,
        showValue: 'auto',
        alignValue: 'left',
        rowHeight: 0.8,
        legend: { showLegend: false, displayMode: 'list', placement: 'bottom', calcs: [] },
        tooltip: { mode: 'single', sort: 'none' },
      },
    },

  // A table. A column is { title, label } or { title, expr }, with optional width, unit, decimals,
  // thresholds, mappings and links. Grafana joins rows by their labels, so each query must
  // aggregate to the labels of the table. `sort` is a list of { field, desc }, starting with the
  // primary key.
  table(title, description, columns, sort, empty, width=12, height=6)::
    local queries = [column for column in columns if 'expr' in column];
    local fields(column) =
      if 'label' in column then [column.label]
      else if column == queries[0] then ['Value', 'Value #A']  // Grafana omits the letter if there is only one result.
      else ['Value #' + letter(std.find(column, queries)[0])];
    local properties(column) = {
      [name]: column[name]
      for name in ['unit', 'decimals', 'thresholds', 'mappings', 'links']
      if name in column
    } + {
      noValue: '-',
      [if 'width' in column then 'custom.width']: column.width,
      [if 'thresholds' in column || 'mappings' in column then 'custom.cellOptions']: { type: 'color-background', mode: 'basic' },
    };

    base('table', title, description, queries, width, height) {
      transformations: [
        { id: 'merge', options: {} },
        {
          id: 'organize',
          options: {
            excludeByName: { Time: true },
            indexByName: { [field]: std.find(column, columns)[0] for column in columns for field in fields(column) },
            renameByName: { [field]: column.title for column in columns for field in fields(column) },
          },
        },
      ] + [{ id: 'sortBy', options: { sort: [key] } } for key in std.reverse(sort)],
      fieldConfig: {
        defaults: {
          noValue: empty,
          color: { mode: 'thresholds' },
          thresholds: steps([{ value: null, color: panel.colors.none }]),
          custom: { align: 'left', cellOptions: { type: 'auto' }, inspect: false, minWidth: 70 },
        },
        overrides: [
          {
            matcher: { id: 'byName', options: column.title },
            properties: [{ id: p.key, value: p.value } for p in std.objectKeysValues(properties(column))],
          }
          for column in columns
        ],
      },
      options: { showHeader: true, cellHeight: 'sm', frameIndex: 0 },
    },
}
