// Names that earlier releases of `@corral/cluster/forecast` exported.
export type {
  /** @deprecated Use `DryRunUnit`. */
  DryRunUnit as RehearsedUnit,
} from '@corral/units';
export {
  /** @deprecated Use `dryRunUnits`. */
  dryRunUnits as forecastUnits,
} from './units.js';
export {
  /** @deprecated Use `dryRunRole`. */
  dryRunRole as forecastRole,
  /** @deprecated Use `RoleDryRun`. */
  type RoleDryRun as RoleForecast,
} from './role.js';
