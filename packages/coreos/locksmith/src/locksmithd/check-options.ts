// Lists and validates the LOCKSMITHD_* options for `corral up --set`. The CLI loads this module at
// every start, so it must not import a server or an etcd client.
import { errorMessage } from '@corral/kit';
import { readSettings, variables } from './settings.js';
import { hasVariable, options } from '../options.js';

export const optionNames: readonly string[] = [
  ...options.filter((option) => hasVariable(option, 'LOCKSMITHD')).map(({ name }) => name),
  ...Object.keys(variables).map((name) => name.toLowerCase().replaceAll('_', '-')),
];

/** Returns the reason why locksmithd would reject the variables, if any. Reads no files. */
export function checkOptions(environment: Readonly<Record<string, string>>): string | undefined {
  try {
    const result = readSettings([], environment);
    return result.kind === 'run' ? undefined : result.stderr.split('\n')[0];
  } catch (error) {
    return errorMessage(error).replaceAll('\n', ' ');
  }
}
