// Predicts how a node would handle a cloud-config, without booting a cluster. This entry point has
// few imports, so it loads quickly.
export { forecastUnits } from './units.js';
export type { DryRunUnit } from '@corral/units';
export { forecastRole } from './role.js';
export type { RoleForecast } from './role.js';
export type { Role, RuntimeKind } from '../../model/plan/cluster-plan.js';

// Deprecated aliases for names that earlier releases exported.
export type {
  /** @deprecated Use `DryRunUnit`. */
  DryRunUnit as RehearsedUnit,
} from '@corral/units';
