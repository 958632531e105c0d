// Adds the cluster's routing labels to an alert expression, if they are known.
function(config, expr) |||
  (%(expr)s)
  * on (%(clusterLabel)s) group_left (%(labels)s) group by (%(clusterLabel)s, %(labels)s) (cluster:etcdops_routing_labels:timestamp)
  or ignoring (%(labels)s)
  (%(expr)s)
||| % config { expr: std.rstripChars(expr, '\n'), labels: std.join(', ', config.routingLabels) }
