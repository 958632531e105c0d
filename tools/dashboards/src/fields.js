// SPDX-License-Identifier: Apache-2.0
// Applies a panel's transformations and field configuration with any version of @grafana/data.
import { firstValueFrom, of } from 'rxjs';

const standard = ['unit', 'decimals', 'min', 'max', 'thresholds', 'mappings', 'color', 'noValue', 'links'];
const custom = ['width', 'minWidth', 'align', 'cellOptions', 'drawStyle', 'lineWidth', 'fillOpacity', 'showPoints', 'stacking', 'thresholdsStyle', 'axisSoftMax'];

// The Grafana application registers these options. The library does not include them.
function option(path) {
  const isCustom = custom.includes(path);
  return { id: isCustom ? `custom.${path}` : path, path, name: path, isCustom, process: (value) => structuredClone(value), shouldApply: () => true };
}

/** Returns the frames as the panel receives them. `grafana` is the @grafana/data module. */
export async function styled(grafana, panel, frames, theme) {
  let data = structuredClone(frames);
  for (const { id, options } of panel.transformations ?? []) {
    const transformer = Object.values(grafana.standardTransformers).find((t) => t.id === id);
    if (!transformer) throw new Error(`unknown transformation ${id}`);

    const operator = transformer.operator({ ...transformer.defaultOptions, ...options }, { interpolate: (text) => text });
    data = await firstValueFrom(of(data).pipe(operator));
  }

  return grafana.applyFieldOverrides({
    data,
    fieldConfig: panel.fieldConfig,
    fieldConfigRegistry: new grafana.FieldConfigOptionsRegistry(() => [...standard, ...custom].map(option)),
    replaceVariables: (text) => text,
    theme,
    timeZone: 'utc',
  });
}
