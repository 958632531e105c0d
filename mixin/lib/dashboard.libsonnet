// The parts of a dashboard other than panels: variables, links, annotations and the grid layout.
function(config) (import 'panel.libsonnet')(config) {
  local d = self,

  // A single-value variable. `regex` extracts the values from the query result.
  variable(name, label, query, regex=''):: {
    name: name,
    label: label,
    type: 'query',
    datasource: d.datasource,
    query: query,
    regex: regex,
    refresh: 2,  // Refresh when the time range changes.
    sort: 1,
    multi: false,
    includeAll: false,
  },

  // A multi-value variable for the cluster label. "All" includes series without the label.
  clusters(series):: d.variable('clusters', 'Clusters', 'label_values(%s, %s)' % [series, config.clusterLabel]) {
    multi: true,
    includeAll: true,
    allValue: '.*',
    current: { text: ['All'], value: ['$__all'] },
  },

  // Links for table columns. Grafana prepends its sub-path to URLs that start with a slash.
  toDetails:: {
    title: 'Details',
    url: '/d/etcdops-details?var-datasource=${datasource}&var-cluster=${__value.raw:percentencode}&${__url_time_range}',
  },
  toRunbook:: { title: 'Runbook', url: config.runbookURLPattern % '${__value.raw}', targetBlank: true },

  annotation(name, expr, text, color):: {
    name: name,
    datasource: d.datasource,
    enable: true,
    iconColor: color,
    expr: expr,
    step: '1m',
    titleFormat: name,
    textFormat: text,
  },

  // An annotation that marks successful runs on the clusters selected by the matcher.
  runs(matcher):: d.annotation(
    name='Remediation runs',
    expr=|||
      1000 * max by (%(clusterLabel)s, action) (
        etcdops_remediation_last_success_timestamp_seconds{%(matcher)s}
      ) > 0
    ||| % config { matcher: matcher },
    text='{{%(clusterLabel)s}} {{action}}' % config,
    color='purple',
  ) { useValueForTime: true },

  local link = { type: 'link', icon: 'doc', tooltip: '', tags: [], asDropdown: false, includeVars: false, keepTime: false, targetBlank: true },
  local links = [
    link { title: 'etcd dashboards', type: 'dashboards', tags: config.dashboards.tags, asDropdown: true, includeVars: true, keepTime: true, targetBlank: false },
    link { title: 'Runbooks', url: config.dashboards.documentsURL + 'runbooks' },
    link { title: 'Help', url: config.dashboards.documentsURL + 'dashboards.md' },
  ],

  // Lays out panels from left to right, and wraps when a line is full.
  local place(panels, top=0, firstID=1) = std.foldl(
    function(at, panel)
      local fits = at.x + panel.width <= 24;
      local x = if fits then at.x else 0;
      local y = if fits then at.y else at.bottom;
      local id = firstID + std.length(at.panels);
      {
        x: x + panel.width,
        y: y,
        bottom: std.max(at.bottom, y + panel.height),
        panels: at.panels + [panel {
          id: id,
          gridPos: { x: x, y: y, w: panel.width, h: panel.height },
          [if panel.type == 'row' then 'panels']: place(panel.panels, y + 1, 100 * id),
        }],
      },
    panels,
    { x: 0, y: top, bottom: top, panels: [] },
  ).panels,

  dashboard(uid, title, description, variables, panels, annotations=[]):: {
    uid: uid,
    title: 'etcd / ' + title,
    description: description,
    tags: config.dashboards.tags,
    schemaVersion: 39,  // Grafana 10.4. Later versions migrate the schema.
    version: 1,
    editable: true,
    graphTooltip: 1,
    refresh: config.dashboards.refresh,
    time: { from: config.dashboards.from, to: 'now' },
    timezone: config.dashboards.timezone,
    links: links,
    annotations: { list: annotations },
    templating: { list: [{ name: 'datasource', label: 'Data source', type: 'datasource', query: 'prometheus', refresh: 1 }] + variables },
    panels: place(panels),
  },
}
