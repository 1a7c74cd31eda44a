// Lists and validates the FLEET_* options for `corral up --set`. The CLI loads this module at
// every start, so it must not import a server or an etcd client.
import { errorMessage } from '@corral/kit';
import { parseConfig } from './config.js';
import { defaults, parseSettings } from './settings.js';

export const optionNames: readonly string[] = Object.keys(defaults).map((key) =>
  key.replaceAll('_', '-'),
);

/** Returns the reason why fleetd would reject the variables, if any. Reads no files. */
export function checkOptions(environment: Readonly<Record<string, string>>): string | undefined {
  try {
    parseConfig(parseSettings(environment), environment, () => undefined);
    return undefined;
  } catch (error) {
    return errorMessage(error).replaceAll('\n', ' ');
  }
}
