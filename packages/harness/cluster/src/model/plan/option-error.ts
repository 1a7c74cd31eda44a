// The error for an invalid value of a cluster option.
import { ClusterError } from '@corral/kit';
import type { Remedy, Suggestion } from '@corral/kit';
import { clusterOptions } from './options.js';
import type { OptionField } from './options.js';

export function optionError(
  field: OptionField,
  value: string | number,
  reason: string,
  remedies: readonly (Remedy | Suggestion)[] = [],
): ClusterError {
  const { flag } = clusterOptions[field];
  const option = { flag, value: String(value), reason };
  return new ClusterError('E_CONFIG', `--${flag} ${value}: ${reason}`, { option, remedies });
}
