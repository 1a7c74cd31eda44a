// Lists and validates the DISC_* options for `corral up --set`. The CLI loads this module at
// every start, so it must not import a server or an etcd client.
import { errorMessage } from '@corral/kit';
import { flagList, readServiceConfig } from './config.js';

export { readServiceConfig };

export const optionNames: readonly string[] = flagList.map(({ name }) => name);

/** Returns the reason why the service would reject the variables, if any. Reads no files. */
export function checkOptions(environment: Readonly<Record<string, string>>): string | undefined {
  try {
    readServiceConfig([], environment, () => undefined);
    return undefined;
  } catch (error) {
    return errorMessage(error).replaceAll('\n', ' ');
  }
}
